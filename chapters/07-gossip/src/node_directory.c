/* node_directory.c - a sorted array of entries, and what makes a record acceptable. */
#include "node_directory.h"

#include <assert.h>
#include <string.h>

#include "mem.h"
#include "redirect.h"

/* Where `id` is, or where it would be. */
static size_t position_of(const struct node_directory *directory, uint64_t id) {
    size_t low = 0, high = directory->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (directory->entries[middle]->record.id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct node_entry *node_directory_find(const struct node_directory *directory, uint64_t id) {
    size_t at = position_of(directory, id);
    if (at == directory->count || directory->entries[at]->record.id != id) return NULL;
    return directory->entries[at];
}

bool node_directory_has_region(const struct node_directory *directory, const char *region) {
    for (size_t i = 0; i < directory->count; i++)
        if (strcmp(directory->entries[i]->record.locality.region, region) == 0) return true;
    return false;
}

void node_directory_add(struct node_directory *directory, struct node_entry *entry) {
    assert(entry->record.id != 0 && !node_directory_find(directory, entry->record.id));
    assert(directory->count < NODE_DIRECTORY_MAX);
    size_t at = position_of(directory, entry->record.id);
    MEM_GROW(directory->entries, directory->count, directory->capacity);
    for (size_t i = directory->count++; i > at; i--)
        directory->entries[i] = directory->entries[i - 1];
    directory->entries[at] = entry;
}

void node_directory_remove(struct node_directory *directory, uint64_t id) {
    assert(node_directory_find(directory, id));
    for (size_t i = position_of(directory, id) + 1; i < directory->count; i++)
        directory->entries[i - 1] = directory->entries[i];
    directory->count--;
}

void node_directory_deinit(struct node_directory *directory) {
    mem_free(directory->entries);
    *directory = (struct node_directory){0};
}

/* These texts end up in logs and on terminals. */
static bool is_printable(const char *text) {
    while (*text >= ' ' && *text <= '~')
        text++;
    return *text == '\0';
}

enum status node_record_check(const struct node_record *record, struct error *error) {
    char host[RPC_ADDRESS_MAX], text[LOCALITY_TEXT_MAX];
    uint16_t port;
    struct locality locality;
    if (record->id == 0) return error_set(error, STATUS_INVALID, "0 is not the id of a node");
    if (!is_printable(record->address) || !is_printable(record->version))
        return error_set(error, STATUS_INVALID, "the address or the version is not printable");
    if (!address_split(record->address, host, &port))
        return error_set(error, STATUS_INVALID, "\"%s\" is not an address of the form host:port",
                         record->address);
    return locality_parse(locality_format(&record->locality, text), &locality, error);
}

bool node_record_same_but_for_load(const struct node_record *a, const struct node_record *b) {
    return a->id == b->id && a->started_wall_ns == b->started_wall_ns &&
           strcmp(a->address, b->address) == 0 && strcmp(a->version, b->version) == 0 &&
           locality_distance(&a->locality, &b->locality) == LOCALITY_SAME_HOST;
}

uint64_t node_silence_ns(const struct node_entry *entry, uint64_t now_ns) {
    if (entry->health == NODE_ALIVE || now_ns < entry->silent_since_ns) return 0;
    return now_ns - entry->silent_since_ns;
}

const char *node_health_name(enum node_health health) {
    static const char *const names[] = {
        [NODE_ALIVE] = "alive", [NODE_SUSPECT] = "suspect", [NODE_DEAD] = "dead"};
    return names[health];
}

const char *node_change_text(enum node_change change) {
    static const char *const texts[] = {
        [NODE_JOINED] = "has joined",   [NODE_SUSPECTED] = "is suspect",
        [NODE_DIED] = "is dead",        [NODE_RETURNED] = "is back",
        [NODE_CHANGED] = "has changed", [NODE_FORGOTTEN] = "is forgotten"};
    return texts[change];
}
