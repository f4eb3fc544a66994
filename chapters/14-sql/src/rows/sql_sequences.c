/* sql_sequences.c - taking values from sequences, and what a session remembers of them. */
#include "sql_sequences.h"

#include <inttypes.h>
#include <stdio.h>

#include "co.h"
#include "mem.h"
#include "retry.h"
#include "sql_access.h"
#include "sql_catalog_store.h"
#include "sql_path.h"
#include "sql_sequence_queue.h"
#include "sql_sequence_usage.h"
#include "txn_deadlock.h"
#include "txn_history.h"
#include "txn_locks.h"

/* The size of a window, and so the most values that a change of leader skips. */
enum { WINDOW_VALUES = 128 };

/* ---- what a session remembers ---------------------------------------------------------------- */

static struct sql_session_sequence *remembered(struct sql_context *context, uint64_t id) {
    struct sql_session_sequences *all = &context->sequences;
    for (size_t i = 0; i < all->count; i++) {
        if (all->items[i].id == id) return &all->items[i];
    }
    MEM_GROW(all->items, all->count, all->capacity);
    all->items[all->count] = (struct sql_session_sequence){.id = id};
    return &all->items[all->count++];
}

void sql_sequences_forget(struct sql_context *context) {
    struct sql_session_sequences *all = &context->sequences;
    mem_free(all->items);
    all->items = NULL;
    all->count = all->capacity = 0;
    all->last_oid = 0;
}

/* ---- what a transaction defines -------------------------------------------------------------- */

/* The result of one CREATE, ALTER or RESTART. ROLLBACK TO undoes a definition, but not the values
 * that were taken from an earlier one. */
struct sql_sequence_definition {
    struct sql_sequence_definition *older;
    uint64_t id;
    txn_savepoint_id written; /* a rollback to an earlier savepoint undoes it */
    bool advanced;            /* by nextval or setval, to `state` */
    struct sql_sequence state;
};

/* NULL: the committed definition is in force. */
static struct sql_sequence_definition *own_definition(const struct sql_context *context,
                                                      uint64_t id) {
    struct sql_sequence_definition *definition = context->sequences.definitions;
    while (definition != NULL && definition->id != id)
        definition = definition->older;
    return definition;
}

static void push_definition(struct sql_context *context, uint64_t id, txn_savepoint_id written) {
    struct sql_sequence_definition *definition = MEM_NEW(struct sql_sequence_definition);
    *definition = (struct sql_sequence_definition){
        .older = context->sequences.definitions, .id = id, .written = written};
    context->sequences.definitions = definition;
}

/* If it is undone, so is the reservation of the values that the session keeps. */
static void end_definition(struct sql_context *context, struct sql_sequence_definition **link,
                           bool undone) {
    struct sql_sequence_definition *definition = *link;
    if (undone) remembered(context, definition->id)->kept = 0;
    *link = definition->older;
    mem_free(definition);
}

static void doubt_kept(struct sql_session_sequences *all) {
    for (size_t i = 0; i < all->count; i++)
        all->items[i].confirmed = false;
}

void sql_sequences_end_transaction(struct sql_context *context) {
    struct sql_session_sequences *all = &context->sequences;
    while (all->definitions != NULL)
        end_definition(context, &all->definitions, txn_commit_timestamp(context->txn) == 0);
    doubt_kept(all);
}

enum status sql_sequences_go_back(struct sql_context *context, txn_savepoint_id savepoint,
                                  struct sql_error *error) {
    struct sql_sequence_definition **link = &context->sequences.definitions;
    doubt_kept(&context->sequences);
    while (*link != NULL) {
        struct sql_sequence_definition *definition = *link;
        if (definition->written > savepoint) {
            end_definition(context, link, true);
            continue;
        }
        if (definition->advanced && definition == own_definition(context, definition->id))
            TRY(sql_sequence_put(context->txn, definition->id, &definition->state, 0, error));
        link = &definition->older;
    }
    return STATUS_OK;
}

enum status sql_sequence_write(struct sql_context *context, uint64_t id,
                               const struct sql_sequence *sequence, struct sql_error *error) {
    struct txn *txn = sql_transaction(context);
    TRY(sql_sequence_put(txn, id, sequence, 0, error));
    remembered(context, id)->kept = 0;
    push_definition(context, id, txn_savepoint(txn));
    return STATUS_OK;
}

enum status sql_sequence_alter(struct sql_context *context, uint64_t id,
                               const struct ast_sequence_options *options,
                               struct sql_error *error) {
    struct txn *txn = sql_transaction(context);
    const struct sql_table *table;
    struct sql_sequence sequence;
    TRY(sql_sequence_read_exact(txn, id, TXN_FOR_UPDATE | TXN_WHILE_LOCKED, &sequence, error));
    bool was_cached = sequence.cache > 1;
    TRY(sql_sequence_apply(options, &sequence, error));
    TRY(sql_sequence_write(context, id, &sequence, error));
    if (!was_cached) return STATUS_OK;
    /* A new version of the descriptor tells other sessions to discard the values they keep. */
    TRY(sql_catalog_view_read_id(&context->catalog, id, &table, error));
    return sql_catalog_change_table(&context->catalog, table, error);
}

/* ---- reading the state ----------------------------------------------------------------------- */

enum status sql_sequence_read_latest(struct sql_context *context, uint64_t id,
                                     struct sql_sequence *out, struct sql_error *error) {
    struct txn *own = sql_transaction(context);
    context->sequences.read_in = context->sequences.statement;
    if (!txn_is_historical(own) && own_definition(context, id) == NULL) {
        struct txn *txn = txn_begin(context->server->options.txns, &context->request);
        enum status status = sql_sequence_read_exact(txn, id, 0, out, error);
        txn_free(txn);
        if (status != STATUS_INVALID) return status;
        sql_error_clear(error); /* it was dropped after the snapshot */
    }
    return sql_sequence_read(own, id, 0, out, NULL, error);
}

enum status sql_sequence_row(struct sql_context *context, uint64_t id, struct buf *key,
                             struct buf *value, struct sql_error *error) {
    struct sql_sequence sequence;
    TRY(sql_sequence_read_latest(context, id, &sequence, error));
    sql_sequence_encode(id, &sequence, 0, key, value);
    return STATUS_OK;
}

/* ---- taking values --------------------------------------------------------------------------- */

/* Finds the sequence's name, and what the session remembers of it. An OID may be that of any table:
 * this is found out once in a session, as OIDs are not reused. */
static enum status find_sequence(struct sql_context *context, uint32_t oid, uint32_t privileges,
                                 struct sql_session_sequence **out, struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_pins *outer = context->catalog.pins;
    const struct sql_object *object;
    uint64_t id = sql_table_id(oid);
    *out = remembered(context, id);
    if ((*out)->name[0] != '\0')
        return sql_access_check_sequence(context, id, (*out)->name, privileges, error);
    sql_transaction(context);
    context->catalog.pins = &pins;
    enum status status = sql_catalog_view_find_object(&context->catalog, id, &object, error);
    if (status == STATUS_OK && object->database_id != context->catalog.database_id)
        status = STATUS_NOT_FOUND;
    if (status == STATUS_NOT_FOUND && id == 0) { /* an index or a system catalog, if anything */
        status = sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "OID %u is not a sequence", oid);
    } else if (status == STATUS_NOT_FOUND) {
        status = sql_error_set(error, SQLSTATE_UNDEFINED_TABLE,
                               "could not open relation with OID %u", oid);
    } else if (status == STATUS_OK && object->kind != AST_SEQUENCE) {
        status = sql_error_set(error, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                               object->name);
    } else if (status == STATUS_OK) {
        status = sql_access_check_session(context, object, error);
    }
    if (status == STATUS_OK) {
        snprintf((*out)->name, sizeof(*out)->name, "%s", object->name);
    }
    context->catalog.pins = outer;
    sql_catalog_pins_release(&pins);
    TRY(status);
    return sql_access_check_sequence(context, id, (*out)->name, privileges, error);
}

/* NOT_FOUND: the sequence has been dropped since the session used it. */
static enum status find_again(struct sql_context *context, uint64_t id, bool *temporary,
                              struct sql_error *error) {
    struct sql_catalog_pins pins = {0};
    struct sql_catalog_pins *outer = context->catalog.pins;
    const struct sql_object *object;
    sql_transaction(context);
    context->catalog.pins = &pins;
    enum status status = sql_catalog_view_find_object(&context->catalog, id, &object, error);
    *temporary = status == STATUS_OK && sql_path_temporary_node(object->schema) != 0;
    context->catalog.pins = outer;
    sql_catalog_pins_release(&pins);
    return status;
}

/* READ ONLY does not protect a temporary sequence. */
static enum status check_write(struct sql_context *context, uint64_t id, const char *command,
                               struct sql_error *error) {
    bool temporary;
    if (!sql_modes_forbid_writes(context)) return sql_modes_check_write(context, command, error);
    enum status status = find_again(context, id, &temporary, error);
    if (status != STATUS_NOT_FOUND) TRY(status);
    if (temporary && !txn_is_historical(context->txn)) return STATUS_OK;
    return sql_modes_check_write(context, command, error);
}

static enum status refuse_end(const char *name, const struct sql_sequence *sequence,
                              struct sql_error *error) {
    bool up = sequence->increment > 0;
    return sql_error_set(
        error, "2200H", "nextval: reached %s value of sequence \"%s\" (%" PRId64 ")",
        up ? "maximum" : "minimum", name, up ? sequence->maximum : sequence->minimum);
}

/* Steps from the last value to the end. */
static uint64_t room_left(const struct sql_sequence *sequence) {
    uint64_t last = (uint64_t)sequence->last_value;
    uint64_t step = (uint64_t)sequence->increment;
    return sequence->increment > 0 ? ((uint64_t)sequence->maximum - last) / step
                                   : (last - (uint64_t)sequence->minimum) / (0 - step);
}

/* Of the sequence's descriptor; 0 if it has been dropped. */
static enum status read_version(struct txn *txn, uint64_t id, uint64_t *version,
                                struct sql_error *error) {
    const struct sql_object *object;
    struct arena arena;
    arena_init(&arena, 0);
    enum status status = sql_catalog_read_object(txn, id, &arena, &object, error);
    *version = status == STATUS_OK ? object->version : 0;
    arena_deinit(&arena);
    return status == STATUS_NOT_FOUND ? STATUS_OK : status;
}

/* Discards the kept values if the sequence was altered: after RESTART, others get them too. */
static enum status confirm_kept(struct sql_context *context, struct sql_session_sequence *mine,
                                struct sql_error *error) {
    uint64_t version;
    if (mine->kept == 0 || mine->confirmed || own_definition(context, mine->id)) return STATUS_OK;
    struct txn *txn = txn_begin(context->server->options.txns, &context->request);
    enum status status = read_version(txn, mine->id, &version, error);
    txn_free(txn);
    TRY(status);
    if (version != mine->version) mine->kept = 0;
    mine->confirmed = true;
    return STATUS_OK;
}

/* What is done with a sequence's row. */
typedef enum status (*change_row)(struct txn *txn, struct sql_session_sequence *mine, void *arg,
                                  struct sql_error *error);

struct wanted {
    int64_t *values;
    uint32_t count;
    struct sql_sequence_waiter *waiter; /* NULL: the commit is not shared */
    bool is_busy;                       /* the commit may reserve a window */
    bool is_drawn;                      /* the values came from a window */
    bool is_checked;                    /* the statement's descriptors are known to be current */
    bool needs_check;                   /* nothing was taken, because they may not be */
};

static enum status step(struct sql_sequence *sequence, struct sql_session_sequence *mine,
                        const struct wanted *wanted, struct sql_error *error) {
    for (uint32_t i = 0; i < wanted->count; i++) {
        if (!sql_sequence_step(sequence, &wanted->values[i]))
            return refuse_end(mine->name, sequence, error);
    }
    mine->last = sequence->last_value;
    return STATUS_OK;
}

/* Takes the values from the sequence's window, if it has enough. Sets *sequence to the true
 * state. */
static enum status draw(struct txn *txn, struct sql_session_sequence *mine, struct wanted *wanted,
                        uint32_t next_window, struct sql_sequence *sequence,
                        struct sql_error *error) {
    struct txn_draw_request request = {.count = wanted->count, .next_window = next_window};
    TRY(sql_sequence_draw(txn, mine->id, request, sequence, &wanted->is_drawn, error));
    return wanted->is_drawn ? step(sequence, mine, wanted, error) : STATUS_OK;
}

/* These values, and those to be kept beyond them. */
static enum status take(struct txn *txn, struct sql_session_sequence *mine, void *arg,
                        struct sql_error *error) {
    struct wanted *wanted = arg;
    struct sql_sequence sequence;
    uint32_t window;
    TRY(sql_sequence_read(txn, mine->id, TXN_FOR_UPDATE, &sequence, &window, error));
    /* A statement with an outdated descriptor is repeated, and what it drew is a gap. That must not
     * swallow the first value after a RESTART, or a whole CACHE. Others are not worth a read. */
    wanted->needs_check = !wanted->is_checked && (!sequence.is_called || sequence.cache > 1);
    if (wanted->needs_check) return STATUS_OK;
    uint32_t next_window = wanted->is_busy && sequence.cache == 1 ? WINDOW_VALUES : 0;
    /* Another node may have reserved a window while this one waited for the lock. */
    if (window > 0 || next_window > 0) TRY(draw(txn, mine, wanted, next_window, &sequence, error));
    if (wanted->is_drawn) return STATUS_OK;
    TRY(step(&sequence, mine, wanted, error));
    if (sequence.cache > 1) TRY(read_version(txn, mine->id, &mine->version, error));
    mine->confirmed = true;
    uint64_t cache = (uint64_t)sequence.cache;
    uint64_t extra = cache > wanted->count ? cache - wanted->count : 0;
    uint64_t room = extra > 0 ? room_left(&sequence) : 0;
    mine->kept = extra < room ? extra : room;
    mine->increment = sequence.increment;
    sequence.last_value += (int64_t)mine->kept * sequence.increment;
    if (wanted->waiter) sql_sequence_queue_reserve(wanted->waiter, &sequence);
    if (room_left(&sequence) < next_window) next_window = 0;
    return sql_sequence_put(txn, mine->id, &sequence, next_window, error);
}

/* In a transaction of its own, or in the session's if that has written the sequence. What an
 * attempt has drawn and not been told of is lost: a gap. */
static enum status change_now(struct sql_context *context, struct sql_session_sequence *mine,
                              change_row change, void *arg, struct sql_error *error) {
    enum { ATTEMPTS_MAX = 100 };
    const struct sql_server_options *node = &context->server->options;
    enum status status = STATUS_OK;
    struct sql_sequence_definition *own = own_definition(context, mine->id);
    if (own != NULL) {
        TRY(change(context->txn, mine, arg, error));
        TRY(sql_sequence_read(context->txn, mine->id, 0, &own->state, NULL, error));
        own->advanced = true;
        return STATUS_OK;
    }
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        struct error lower = {.status = STATUS_OK};
        struct txn *txn = txn_begin(node->txns, &context->request);
        txn_set_lock_alarm(txn, &context->lock_timer, context->lock_timeout_ns);
        context->sequences.changing = txn;
        status = change(txn, mine, arg, error);
        context->sequences.changing = NULL;
        if (status == STATUS_OK && txn_has_writes(txn)) {
            status = txn_commit(txn, &lower);
            if (status != STATUS_OK) sql_error_from(error, &lower);
        }
        txn_free(txn);
        if (status != STATUS_OK && change == take) mine->kept = 0; /* they were not committed */
        if (status != STATUS_CONFLICT && status != STATUS_UNKNOWN_OUTCOME) break;
        uint64_t pause_ns =
            backoff_pause_ns(&context->server->prng, NS_PER_MS, 16 * NS_PER_MS, attempt);
        if (co_sleep(node->env, pause_ns) != STATUS_OK)
            return sql_error_from_status(error, STATUS_CANCELLED);
    }
    return status;
}

/* Concurrent calls share their commits. */
static enum status take_in_group(struct sql_context *context, struct sql_session_sequence *mine,
                                 struct wanted *wanted, struct sql_error *error) {
    struct sql_server *server = context->server;
    struct sql_sequence_waiter waiter = {.id = mine->id,
                                         .values = wanted->values,
                                         .count = wanted->count,
                                         .queue = &server->sequence_queue};
    wanted->waiter = &waiter;
    struct env *env = server->options.env;
    if (context->lock_timeout_ns > 0)
        env_timer_start(env, &context->lock_timer, env_deadline_ns(env, context->lock_timeout_ns));
    enum status status = sql_sequence_queue_wait(&waiter, env, &context->request);
    env_timer_stop(&context->lock_timer);
    if (status != STATUS_OK)
        status = sql_error_from_status(error, status);
    else if (waiter.state == SEQUENCE_SERVED)
        mine->last = wanted->values[wanted->count - 1];
    else
        status = change_now(context, mine, take, wanted, error);
    sql_sequence_queue_leave(&waiter,
                             status == STATUS_OK && !wanted->is_drawn && !wanted->needs_check);
    wanted->waiter = NULL;
    return status;
}

static enum status take_now(struct sql_context *context, struct sql_session_sequence *mine,
                            struct wanted *wanted, struct sql_error *error) {
    wanted->needs_check = false;
    if (own_definition(context, mine->id)) return change_now(context, mine, take, wanted, error);
    enum status status = STATUS_OK;
    wanted->is_busy = sql_sequence_usage_begin(context->server, mine->id);
    if (wanted->is_busy) {
        struct sql_sequence sequence;
        struct txn *txn = txn_begin(context->server->options.txns, &context->request);
        status = draw(txn, mine, wanted, 0, &sequence, error);
        txn_free(txn);
    }
    if (status == STATUS_OK && !wanted->is_drawn)
        status = take_in_group(context, mine, wanted, error);
    sql_sequence_usage_end(context->server, mine->id);
    return status;
}

static enum status take_checked(struct sql_context *context, struct sql_session_sequence *mine,
                                struct wanted wanted, struct sql_error *error) {
    bool was_cached = mine->version != 0;
    if (!was_cached) TRY(take_now(context, mine, &wanted, error));
    if (!was_cached && !wanted.needs_check) return STATUS_OK;
    /* Not under the sequence's lock, which a schema change that this waits for may need. */
    TRY(sql_statement_check(context, error));
    wanted.is_checked = true;
    return take_now(context, mine, &wanted, error);
}

/* ---- retries --------------------------------------------------------------------------------- */

void sql_sequences_begin_statement(struct sql_context *context) {
    context->sequences.statement++;
    context->sequences.last_oid_before = context->sequences.last_oid;
}

static void note_change(const struct sql_context *context, struct sql_session_sequence *mine) {
    if (mine->before.statement == context->sequences.statement) return;
    mine->before = (struct sql_sequence_before){
        .statement = context->sequences.statement, .last = mine->last, .known = mine->known};
}

void sql_sequences_repeat_statement(struct sql_context *context) {
    struct sql_session_sequences *all = &context->sequences;
    for (size_t i = 0; i < all->count; i++) {
        struct sql_session_sequence *mine = &all->items[i];
        if (mine->before.statement != all->statement) continue;
        mine->known = mine->before.known;
        mine->last = mine->before.last;
        mine->kept = 0; /* they are counted from `last` */
    }
    all->last_oid = all->last_oid_before;
    all->statement++;
}

/* ---- statements that run in steps ------------------------------------------------------------ */

struct sql_sequence_mark sql_sequences_mark(const struct sql_context *context,
                                            struct arena *arena) {
    const struct sql_session_sequences *all = &context->sequences;
    if (all->count == 0) return (struct sql_sequence_mark){0};
    return (struct sql_sequence_mark){arena_dup(arena, all->items, all->count * sizeof *all->items),
                                      all->count};
}

/* Entries keep their places, unless DISCARD has removed them all. */
static uint64_t drawn_since(const struct sql_context *context, struct sql_sequence_mark mark,
                            size_t place) {
    const struct sql_session_sequence *mine = &context->sequences.items[place];
    bool is_marked = place < mark.count && mark.items[place].id == mine->id;
    return mine->step_values - (is_marked ? mark.items[place].step_values : 0);
}

void sql_sequences_end_step(struct sql_context *context, struct sql_sequence_mark step) {
    for (size_t i = 0; i < context->sequences.count; i++)
        context->sequences.items[i].is_ahead |= drawn_since(context, step, i) > 1;
}

void sql_sequences_end_steps(struct sql_context *context, struct sql_sequence_mark statement) {
    for (size_t i = 0; i < context->sequences.count; i++)
        if (drawn_since(context, statement, i) > 0) context->sequences.items[i].is_ahead = false;
}

static enum status refuse_ahead(const char *name, struct sql_error *error) {
    (void)sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "currval of sequence \"%s\" is not supported after another part of the "
                        "statement has advanced it for several rows",
                        name);
    sql_error_hint(error, "Read the value from a column: return it from the write in WITH, or set "
                          "the added column with UPDATE.");
    return STATUS_UNSUPPORTED;
}

/* ---- for the functions ----------------------------------------------------------------------- */

static enum status next(void *arg, uint32_t oid, uint32_t count, int64_t *values,
                        struct sql_error *error) {
    struct sql_context *context = arg;
    struct sql_session_sequence *mine;
    uint32_t given = 0;
    TRY(find_sequence(context, oid,
                      SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_UPDATE | SQL_PRIVILEGE_INSERT, &mine,
                      error));
    TRY(check_write(context, mine->id, "nextval()", error));
    TRY(confirm_kept(context, mine, error));
    note_change(context, mine);
    mine->before.drawn = true;
    for (; given < count && mine->kept > 0; mine->kept--)
        values[given++] = mine->last += mine->increment;
    struct wanted wanted = {.values = values + given, .count = count - given};
    if (given < count) TRY(take_checked(context, mine, wanted, error));
    mine->known = true;
    mine->is_ahead = false;
    mine->step_values += count;
    context->sequences.last_oid = oid;
    return STATUS_OK;
}

static enum status find_last(struct sql_context *context, uint32_t *oid, struct sql_error *error) {
    bool temporary;
    *oid = context->sequences.last_oid;
    enum status status =
        *oid == 0 ? STATUS_NOT_FOUND : find_again(context, sql_table_id(*oid), &temporary, error);
    if (status != STATUS_NOT_FOUND) return status;
    return sql_error_set(error, "55000", "lastval is not yet defined in this session");
}

static enum status current(void *arg, uint32_t oid, int64_t *value, struct sql_error *error) {
    struct sql_context *context = arg;
    struct sql_session_sequence *mine;
    if (oid == 0) TRY(find_last(context, &oid, error));
    TRY(find_sequence(context, oid, SQL_PRIVILEGE_USAGE | SQL_PRIVILEGE_SELECT, &mine, error));
    if (mine->is_ahead) return refuse_ahead(mine->name, error);
    *value = mine->last;
    if (mine->known) return STATUS_OK;
    return sql_error_set(error, "55000",
                         "currval of sequence \"%s\" is not yet defined in this session",
                         mine->name);
}

struct setting {
    int64_t value;
    bool is_called;
};

static enum status put(struct txn *txn, struct sql_session_sequence *mine, void *arg,
                       struct sql_error *error) {
    const struct setting *setting = arg;
    struct sql_sequence sequence;
    TRY(sql_sequence_read_exact(txn, mine->id, TXN_FOR_UPDATE, &sequence, error));
    if (setting->value < sequence.minimum || setting->value > sequence.maximum) {
        return sql_error_set(error, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                             "setval: value %" PRId64
                             " is out of bounds for sequence \"%s\" (%" PRId64 "..%" PRId64 ")",
                             setting->value, mine->name, sequence.minimum, sequence.maximum);
    }
    sequence.last_value = setting->value;
    sequence.is_called = setting->is_called;
    return sql_sequence_put(txn, mine->id, &sequence, 0, error);
}

static enum status set(void *arg, uint32_t oid, int64_t value, bool is_called,
                       struct sql_error *error) {
    struct sql_context *context = arg;
    struct sql_session_sequence *mine;
    TRY(find_sequence(context, oid, SQL_PRIVILEGE_UPDATE, &mine, error));
    TRY(check_write(context, mine->id, "setval()", error));
    struct setting setting = {value, is_called};
    note_change(context, mine);
    TRY(sql_statement_check(context, error)); /* a cached name may mean another sequence by now */
    /* A retry would compute its value from the one that is stored here. */
    if (mine->before.drawn || context->sequences.read_in == context->sequences.statement)
        sql_retry_note(&context->retry, SQL_EVENT_SIDE_EFFECT);
    TRY(change_now(context, mine, put, &setting, error));
    mine->kept = 0;
    mine->known |= is_called;
    if (is_called) mine->last = value;
    if (is_called) mine->is_ahead = false;
    return STATUS_OK;
}

void sql_sequences_init(struct sql_context *context) {
    context->sequences.functions = (struct sql_sequences){context, next, current, set};
}
