/* machine.c - executes single-key commands. An empty value stands for an absent key. */
#include "machine.h"

#include <stdckdint.h>

#include "command.h"
#if STAGE >= 2
#include "dedup.h"
#endif

static const char *read_key(struct machine *machine, const char *key) {
#if STAGE >= 6
    return mvcc_read(&machine->data.versions, key, INT64_MAX);
#else
    const char *value = map_get(&machine->data, key);
    return value ? value : "";
#endif
}

static void write_key(struct machine *machine, const char *key, const char *value) {
#if STAGE >= 6
    participant_write(&machine->data, key, value);
#else
    if (*value)
        map_put(&machine->data, key, value);
    else
        map_remove(&machine->data, key);
#endif
}

static const char *execute(struct machine *machine, struct arena *arena,
                           const struct command *command) {
    if (command->kind == COMMAND_PUT || command->kind == COMMAND_DEL) {
        write_key(machine, command->key, command->value);
        return "OK";
    }
    const char *value = read_key(machine, command->key);
#if STAGE >= 2
    if (command->kind == COMMAND_ADD) {
        int64_t sum = 0;
        if (*value && !text_to_integer(value, &sum)) return "ERROR the value is not an integer";
        if (ckd_add(&sum, sum, command->amount)) return "ERROR integer out of range";
        value = arena_printf(arena, "%" PRId64, sum);
        write_key(machine, command->key, value);
    }
#endif
    return *value ? arena_printf(arena, "VALUE %s", value) : "NONE";
}

const char *machine_apply(struct machine *machine, struct arena *arena, const char *line) {
    struct command command;
    const char *reply;
#if STAGE >= 6
    if ((reply = oracle_apply(&machine->oracle, arena, line))) return reply;
    if ((reply = participant_apply(&machine->data, arena, line))) return reply;
#endif
    if ((reply = command_parse(arena, line, &command))) return reply;
#if STAGE >= 6
    if ((reply = participant_check_locks(&machine->data, arena, command.key,
                                         command.kind != COMMAND_GET)))
        return reply;
#endif
#if STAGE >= 2
    if (command.client) {
        if ((reply = dedup_lookup(&machine->clients, arena, &command))) return reply;
        reply = execute(machine, arena, &command);
        dedup_record(&machine->clients, arena, &command, reply);
        return reply;
    }
#endif
    return execute(machine, arena, &command);
}
#if STAGE >= 4

void machine_save(const struct machine *machine, struct buf *out) {
#if STAGE >= 6
    participant_save(&machine->data, out);
    oracle_save(&machine->oracle, out);
#else
    map_save(&machine->data, out);
#endif
    map_save(&machine->clients, out);
}

void machine_load(struct machine *machine, struct slice snapshot) {
    struct reader in = reader_of(snapshot);
#if STAGE >= 6
    participant_load(&machine->data, &in);
    oracle_load(&machine->oracle, &in);
#else
    map_load(&machine->data, &in);
#endif
    map_load(&machine->clients, &in);
}
#endif
