/* test_protobuf_c.c - the page's own runtime for protobufs, which the suites here are linked with,
 * does what the system's library does, byte for byte, and survives what is no message. */
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "harness.h"
#include "mem.h"
#include "prng.h"
#include "sql_catalog.pb-c.h"
#include "txn.pb-c.h"

enum { ROUNDS = 2000, MESSAGE_MAX = 4096, ITEMS_MAX = 5 };

static void *of_the_system(const char *name) {
    void *library = dlopen("libprotobuf-c.so.1", RTLD_NOW | RTLD_LOCAL);
    assert_non_null(library);
    return dlsym(library, name);
}

static size_t pack_by_the_system(const ProtobufCMessage *message, uint8_t *out) {
    size_t (*pack)(const ProtobufCMessage *, uint8_t *);
    *(void **)&pack = of_the_system("protobuf_c_message_pack");
    assert_true(pack != protobuf_c_message_pack);
    return pack(message, out);
}

/* Values that take any number of bytes, 0 and the largest among them. */
static uint64_t some_number(struct prng *prng) {
    return prng_u64(prng) >> prng_below(prng, 65) % 64;
}

static char *some_text(struct prng *prng) {
    static char texts[8][16];
    char *text = texts[prng_below(prng, 8)];
    snprintf(text, sizeof(texts[0]), "%.*s", (int)prng_below(prng, 8), "granite");
    return text;
}

struct table {
    TableDescriptor base;
    ColumnDescriptor columns[ITEMS_MAX], *column_pointers[ITEMS_MAX];
    uint32_t key[ITEMS_MAX];
};

static void fill_table(struct table *table, struct prng *prng) {
    table_descriptor__init(&table->base);
    table->base.id = some_number(prng);
    table->base.version = some_number(prng);
    table->base.name = some_text(prng);
    table->base.columns = table->column_pointers;
    table->base.n_columns = prng_below(prng, ITEMS_MAX + 1);
    for (size_t i = 0; i < table->base.n_columns; i++) {
        ColumnDescriptor *column = table->column_pointers[i] = &table->columns[i];
        column_descriptor__init(column);
        column->id = (uint32_t)some_number(prng);
        column->name = some_text(prng);
        column->typmod = (int32_t)some_number(prng) * (prng_below(prng, 2) ? 1 : -1);
        column->not_null = prng_below(prng, 2) != 0;
    }
    table->base.key = table->key;
    table->base.n_key = prng_below(prng, ITEMS_MAX + 1);
    for (size_t i = 0; i < table->base.n_key; i++)
        table->key[i] = (uint32_t)some_number(prng);
}

TEST("1", 0, messages_are_packed_as_the_systems_library_packs_them) {
    struct prng prng;
    prng_seed(&prng, 1);
    for (int round = 0; round < ROUNDS; round++) {
        uint8_t ours[MESSAGE_MAX], theirs[MESSAGE_MAX];
        struct table table;
        fill_table(&table, &prng);
        size_t size = pack_by_the_system(&table.base.base, theirs);
        assert_int_equal(size, table_descriptor__get_packed_size(&table.base));
        assert_int_equal(size, table_descriptor__pack(&table.base, ours));
        assert_memory_equal(theirs, ours, size);
    }
}

TEST("1", 0, unpacked_message_holds_what_was_packed) {
    struct prng prng;
    prng_seed(&prng, 2);
    for (int round = 0; round < ROUNDS; round++) {
        uint8_t before[MESSAGE_MAX], after[MESSAGE_MAX];
        struct table table;
        fill_table(&table, &prng);
        size_t size = pack_by_the_system(&table.base.base, before);
        TableDescriptor *copy = table_descriptor__unpack(NULL, size, before);
        assert_non_null(copy);
        assert_int_equal(size, pack_by_the_system(&copy->base, after));
        assert_memory_equal(before, after, size);
        table_descriptor__free_unpacked(copy, NULL);
    }
}

TEST("1", 0, nested_ids_bytes_and_outcomes_come_back) {
    Cairn__TxnId id = CAIRN__TXN_ID__INIT;
    Cairn__TxnCommitReply reply = CAIRN__TXN_COMMIT_REPLY__INIT;
    Cairn__TxnLockGet get = CAIRN__TXN_LOCK_GET__INIT;
    uint8_t bytes[MESSAGE_MAX];
    id.begin = UINT64_MAX;
    get.id = &id;
    Cairn__TxnLockGet *got =
        cairn__txn_lock_get__unpack(NULL, cairn__txn_lock_get__pack(&get, bytes), bytes);
    assert_true(got->id->begin == UINT64_MAX && got->get == NULL);
    cairn__txn_lock_get__free_unpacked(got, NULL);
    reply.outcome = CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS;
    reply.key = (ProtobufCBinaryData){3, (uint8_t *)(uintptr_t) "k\0y"};
    Cairn__TxnCommitReply *back =
        cairn__txn_commit_reply__unpack(NULL, cairn__txn_commit_reply__pack(&reply, bytes), bytes);
    assert_int_equal(CAIRN__TXN_OUTCOME__TXN_KEY_EXISTS, back->outcome);
    assert_int_equal(3, back->key.len);
    assert_memory_equal("k\0y", back->key.data, 3);
    cairn__txn_commit_reply__free_unpacked(back, NULL);
}

TEST("1", 0, damaged_message_is_refused_or_read_but_never_beyond_its_end) {
    struct prng prng;
    int refused = 0;
    prng_seed(&prng, 3);
    for (int round = 0; round < ROUNDS; round++) {
        uint8_t whole[MESSAGE_MAX];
        struct table table;
        fill_table(&table, &prng);
        size_t size = table_descriptor__pack(&table.base, whole);
        size_t cut = prng_below(&prng, size + 1);
        uint8_t *part = mem_dup(whole, cut); /* on its own, so that sanitizers see its end */
        if (cut > 0) part[prng_below(&prng, cut)] ^= (uint8_t)(1 << prng_below(&prng, 8));
        TableDescriptor *read = table_descriptor__unpack(NULL, cut, part);
        if (read && read->name) assert_true(strlen(read->name) <= cut);
        if (read) table_descriptor__free_unpacked(read, NULL);
        refused += read == NULL;
        mem_free(part);
    }
    assert_in_range(refused, ROUNDS / 2, ROUNDS - 1);
}
