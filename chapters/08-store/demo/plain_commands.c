/* plain_commands.c - the commands, and the node's state machine that is made of them. */
#include "plain_commands.h"

#include <errno.h>
#include <inttypes.h>
#include <stdckdint.h>
#include <stdio.h>
#include <stdlib.h>

#include "kv_router.h"
#include "mem.h"
#include "plain_kv.pb-c.h"
#include "rpc.h"

enum { KEY_MAX_BYTES = 4096, VALUE_MAX_BYTES = 1024 * 1024, SCAN_ROWS_MAX = 1000 };

/* ---- declaring ------------------------------------------------------------------------------ */

static enum status decode(struct evaluation *evaluation, struct error *error) {
    Cairn__PlainRequest *request = (Cairn__PlainRequest *)rpc_unpack(
        &cairn__plain_request__descriptor, evaluation->payload, evaluation->arena);
    evaluation->decoded = request;
    if (!request)
        return error_set(error, STATUS_INVALID, "malformed %s", evaluation->command->name);
    if (request->key.len > KEY_MAX_BYTES || request->value.len > VALUE_MAX_BYTES)
        return error_set(error, STATUS_TOO_LARGE, "at most %d bytes for a key and %d for a value",
                         KEY_MAX_BYTES, VALUE_MAX_BYTES);
    return STATUS_OK;
}

/* They name what they read, since this range may not hold it. */
static enum status declare_key(struct evaluation *evaluation, struct error *error) {
    TRY(decode(evaluation, error));
    const Cairn__PlainRequest *request = evaluation->decoded;
    declaration_add(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(request->key)), SPAN_READ);
    return STATUS_OK;
}

static enum status declare_get(struct evaluation *evaluation, struct error *error) {
    evaluation->needs_barrier = true;
    return declare_key(evaluation, error);
}

static enum status declare_scan(struct evaluation *evaluation, struct error *error) {
    evaluation->needs_barrier = true;
    TRY(decode(evaluation, error));
    const Cairn__PlainRequest *request = evaluation->decoded;
    declaration_add(evaluation,
                    span_range(STORE_SPACE_DATA, rpc_slice(request->key), rpc_slice(request->end)),
                    SPAN_READ);
    return STATUS_OK;
}

/* The latch on the key is held until the effect is applied: nobody else reads what is about to
 * change and writes what follows from it. */
static enum status declare_write(struct evaluation *evaluation, struct error *error) {
    TRY(decode(evaluation, error));
    const Cairn__PlainRequest *request = evaluation->decoded;
    declaration_add(evaluation, span_point(STORE_SPACE_DATA, rpc_slice(request->key)), SPAN_WRITE);
    return STATUS_OK;
}

/* ---- what all evaluations need -------------------------------------------------------------- */

/* The key as the engine has it, behind the byte of its space. */
static struct slice engine_key(struct evaluation *evaluation, ProtobufCBinaryData key) {
    uint8_t *bytes = arena_alloc(evaluation->arena, key.len + 1);
    bytes[0] = STORE_SPACE_DATA;
    if (key.len > 0) memcpy(bytes + 1, key.data, key.len);
    return slice_of(bytes, key.len + 1);
}

/* OK and *found, or not; or what the engine says. */
static enum status read_key(struct evaluation *evaluation, struct buf *value, bool *found,
                            struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    const struct store_reader *reader = &evaluation->reader;
    enum status status =
        engine_get(reader->engine, reader->snapshot, engine_key(evaluation, request->key),
                   reader->no_wait ? ENGINE_NO_WAIT : 0, value, error);
    *found = status == STATUS_OK;
    if (status != STATUS_NOT_FOUND) return status;
    buf_clear(value); /* the engine may have used it */
    return STATUS_OK;
}

static void write_key(struct evaluation *evaluation, struct slice value) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    write_batch_put(evaluation->batch, engine_key(evaluation, request->key), value);
}

/* With one row, or none if `value` is NULL. */
static void reply(struct evaluation *evaluation, bool refused, const struct buf *value) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    Cairn__PlainReply message = CAIRN__PLAIN_REPLY__INIT;
    Cairn__PlainRow row = CAIRN__PLAIN_ROW__INIT, *rows[] = {&row};
    message.refused = refused;
    message.rows = rows;
    message.n_rows = value ? 1 : 0;
    row.key = request->key;
    if (value) row.value = rpc_bytes(buf_slice(value));
    rpc_pack(evaluation->reply, &message.base);
}

/* ---- evaluating ----------------------------------------------------------------------------- */

static enum status evaluate_get(struct evaluation *evaluation, struct error *error) {
    struct buf value = BUF_INIT;
    bool found;
    enum status status = read_key(evaluation, &value, &found, error);
    if (status == STATUS_OK) reply(evaluation, false, found ? &value : NULL);
    buf_deinit(&value);
    return status;
}

static void add_row(struct evaluation *evaluation, const struct engine_iterator *it,
                    Cairn__PlainReply *message) {
    Cairn__PlainRow *row = ARENA_NEW(evaluation->arena, Cairn__PlainRow);
    cairn__plain_row__init(row);
    row->key =
        rpc_bytes(arena_dup_slice(evaluation->arena, slice_from(engine_iterator_key(it), 1)));
    row->value = rpc_bytes(arena_dup_slice(evaluation->arena, engine_iterator_value(it)));
    message->rows[message->n_rows++] = row;
}

static enum status evaluate_scan(struct evaluation *evaluation, struct error *error) {
    static const uint8_t beyond[] = {STORE_SPACE_DATA + 1};
    const Cairn__PlainRequest *request = evaluation->decoded;
    const struct store_reader *reader = &evaluation->reader;
    Cairn__PlainReply message = CAIRN__PLAIN_REPLY__INIT;
    struct engine_iterator_options bounds = {
        .lower = engine_key(evaluation, request->key),
        .upper = request->end.len > 0 ? engine_key(evaluation, request->end) : slice_of(beyond, 1),
        .snapshot = reader->snapshot,
        .flags = reader->no_wait ? ENGINE_NO_WAIT : 0};
    message.rows = ARENA_ARRAY(evaluation->arena, Cairn__PlainRow *, SCAN_ROWS_MAX);
    struct engine_iterator *it = engine_iterator_new(reader->engine, &bounds);
    bool valid = engine_iterator_seek_first(it);
    for (; valid && message.n_rows < SCAN_ROWS_MAX; valid = engine_iterator_next(it))
        add_row(evaluation, it, &message);
    message.more = valid;
    enum status status = valid ? STATUS_OK : engine_iterator_status(it, error);
    engine_iterator_free(it);
    if (status == STATUS_OK) rpc_pack(evaluation->reply, &message.base);
    return status;
}

static enum status evaluate_put(struct evaluation *evaluation, struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    (void)error;
    write_key(evaluation, rpc_slice(request->value));
    reply(evaluation, false, NULL);
    return STATUS_OK;
}

static enum status evaluate_delete(struct evaluation *evaluation, struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    (void)error;
    write_batch_delete(evaluation->batch, engine_key(evaluation, request->key));
    reply(evaluation, false, NULL);
    return STATUS_OK;
}

/* Writes the request's value if the key holds the expected one; a key that is not there holds "".
 * The reply has what was there. A refusal writes nothing, so nothing else proves that it is up to
 * date: it needs the read barrier. */
static enum status evaluate_cas(struct evaluation *evaluation, struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    struct buf value = BUF_INIT;
    bool found;
    enum status status = read_key(evaluation, &value, &found, error);
    if (status == STATUS_OK) {
        bool as_expected = slice_equal(buf_slice(&value), rpc_slice(request->expected));
        if (as_expected) write_key(evaluation, rpc_slice(request->value));
        evaluation->needs_barrier = !as_expected;
        reply(evaluation, !as_expected, found ? &value : NULL);
    }
    buf_deinit(&value);
    return status;
}

static bool parse_number(struct slice text, int64_t *out) {
    char digits[24], *end;
    if (text.len == 0 || text.len >= sizeof(digits)) return false;
    errno = 0;
    *out = strtoll(slice_print(text, digits, sizeof(digits)), &end, 10);
    return *end == '\0' && errno == 0;
}

/* Writes the key's number plus the request's, and replies with the sum; a key that is not there
 * counts as 0. INVALID if either is no number, or the sum does not fit: like a refused cas, that
 * tells something about what is there. */
static enum status evaluate_add(struct evaluation *evaluation, struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    struct buf value = BUF_INIT;
    int64_t number = 0, more = 0, sum = 0;
    bool found;
    enum status status = read_key(evaluation, &value, &found, error);
    if (status == STATUS_OK) {
        bool fits = (!found || parse_number(buf_slice(&value), &number)) &&
                    parse_number(rpc_slice(request->value), &more) && !ckd_add(&sum, number, more);
        evaluation->needs_barrier = !fits;
        if (!fits)
            status = error_set(error, STATUS_INVALID, "the value or the sum is not a valid int64");
    }
    if (status == STATUS_OK) {
        buf_clear(&value);
        buf_printf(&value, "%" PRId64, sum);
        write_key(evaluation, buf_slice(&value));
        reply(evaluation, false, &value);
    }
    buf_deinit(&value);
    return status;
}

static struct txn_id txn_of(const Cairn__PlainRequest *request) {
    return (struct txn_id){.random = request->txn};
}

/* If somebody else has the lock, the store drops this reply, queues, and evaluates again. */
static enum status evaluate_lock(struct evaluation *evaluation, struct error *error) {
    const Cairn__PlainRequest *request = evaluation->decoded;
    (void)error;
    (void)evaluation_lock(evaluation, txn_of(request), rpc_slice(request->key));
    reply(evaluation, false, NULL);
    return STATUS_OK;
}

static enum status evaluate_unlock(struct evaluation *evaluation, struct error *error) {
    (void)error;
    evaluation_release(evaluation, txn_of(evaluation->decoded));
    reply(evaluation, false, NULL);
    return STATUS_OK;
}

static const struct command commands[] = {
    {PLAIN_GET, COMMAND_READ, "get", NULL, declare_get, evaluate_get},
    {PLAIN_SCAN, COMMAND_READ, "scan", NULL, declare_scan, evaluate_scan},
    {PLAIN_PUT, COMMAND_WRITE, "put", NULL, declare_write, evaluate_put},
    {PLAIN_DELETE, COMMAND_WRITE, "delete", NULL, declare_write, evaluate_delete},
    {PLAIN_CAS, COMMAND_WRITE, "cas", NULL, declare_write, evaluate_cas},
    {PLAIN_ADD, COMMAND_WRITE, "add", NULL, declare_write, evaluate_add},
    {PLAIN_LOCK, COMMAND_LOCK, "lock", NULL, declare_key, evaluate_lock},
    {PLAIN_UNLOCK, COMMAND_LOCK, "unlock", NULL, declare_key, evaluate_unlock},
};

/* Wrong on purpose: the same evaluation as "add", but it declares no span, and so has no latch. */
static const struct command careless_add = {
    PLAIN_CARELESS_ADD, COMMAND_WRITE, "careless add", NULL, decode, evaluate_add};

void plain_commands_register(struct store *store) {
    for (size_t i = 0; i < ARRAY_LEN(commands); i++)
        store_register(store, &commands[i]);
}

/* ---- the node's state machine --------------------------------------------------------------- */

static void *open_store(const struct group_node_parts *parts) {
    struct store_options options = {.env = parts->env,
                                    .engine = parts->engine,
                                    .tickets = ticket_local_new(parts->env),
                                    .metrics = parts->metrics};
    struct store *store = store_new(&options);
    plain_commands_register(store);
    store_register(store, &careless_add);
    return store;
}

static enum status serve_store(void *store, const struct group_node_parts *parts,
                               struct replicator *replicator, struct error *error) {
    TRY(store_attach(store, replicator, error));
    kv_server_register(parts->server, store);
    return STATUS_OK;
}

static void close_store(void *self) {
    struct ticket_clock *tickets = store_tickets(self);
    store_free(self);
    ticket_local_free(tickets);
}

const struct group_machine plain_store = {
    .ops = &store_state_machine, .open = open_store, .serve = serve_store, .close = close_store};
