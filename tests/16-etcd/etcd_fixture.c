/* etcd_fixture.c - the fixture's store, and the text form of messages. */
#include "etcd_fixture.h"

#include <inttypes.h>
#include <stdlib.h>

#include "codec.h"

struct etcd_fixture etcd_fixture;
static struct etcd_fixture *const self = &etcd_fixture;

void etcd_fixture_open(void) {
    struct error error;
    self->sim = sim_new(&(struct sim_options){.seed = 1});
    struct env *env = sim_env(self->sim, sim_add(self->sim, NULL, NULL));
    struct engine_options options = {.dir = "engine",
                                     .would_block_percent = self->would_block_percent};
    assert_ok(engine_open(env, "mem", &options, &self->engine, &error), &error);
    self->metrics = metrics_new();
    arena_init(&self->arena, 0);
    assert_ok(etcd_solo_open_with_quota(env, self->engine, self->metrics, self->quota_bytes,
                                        &self->solo, &error),
              &error);
}

void etcd_fixture_close(void) {
    for (size_t i = 0; i < self->call_count; i++)
        local_call_free(self->calls[i]);
    etcd_wait_ms(3000);
    etcd_solo_close(self->solo);
    engine_close(self->engine);
    metrics_free(self->metrics);
    sim_free(self->sim);
    arena_deinit(&self->arena);
    *self = (struct etcd_fixture){0};
}

void etcd_wait_ms(uint64_t duration_ms) { sim_run(self->sim, duration_ms * NS_PER_MS); }

void etcd_change_leader(bool commit_held) {
    solo_replicator_depose(self->solo->replicator, commit_held);
    solo_replicator_hold(self->solo->replicator, false);
    etcd_wait_ms(1);
    solo_replicator_lead(self->solo->replicator);
}

size_t etcd_engine_rows(void) {
    struct engine_iterator *it =
        engine_iterator_new(self->engine, &(struct engine_iterator_options){0});
    size_t count = 0;
    for (bool more = engine_iterator_seek_first(it); more; more = engine_iterator_next(it))
        count++;
    engine_iterator_free(it);
    return count;
}

const char *etcd_repeat(const char *text, size_t count) {
    size_t len = strlen(text);
    char *repeated = arena_zalloc(&self->arena, len * count + 1);
    for (size_t i = 0; i < len * count; i++)
        repeated[i] = text[i % len];
    return repeated;
}

/* ---- parsing -------------------------------------------------------------------------------- */

static char *take_word(const char **text, const char *delimiters) {
    size_t len = strcspn(*text, delimiters);
    *text += len;
    return arena_string(&self->arena, slice_of(*text - len, len));
}

static void encode_scalar(const ProtobufCFieldDescriptor *field, const char *word,
                          struct buf *out) {
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
        put_varint(out, strlen(word));
        for (; *word != '\0'; word++)
            put_u8(out, *word == '~' ? 0 : (uint8_t)*word);
        return;
    }
    const ProtobufCEnumValue *named = NULL;
    if (field->type == PROTOBUF_C_TYPE_ENUM)
        named = protobuf_c_enum_descriptor_get_value_by_name(field->descriptor, word);
    if (named == NULL && word[strspn(word, "-0123456789")] != '\0') fail_msg("bad value %s", word);
    put_varint(out, field->id << 3);
    put_varint(out, (uint64_t)(named != NULL ? named->value : strtoll(word, NULL, 10)));
}

static void encode(const ProtobufCMessageDescriptor *type, const char **text, struct buf *out) {
    for (*text += strspn(*text, " "); **text != '\0' && **text != '}';
         *text += strspn(*text, " ")) {
        const char *name = take_word(text, ":{");
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field_by_name(type, name);
        if (field == NULL) {
            fail_msg("%s has no field %s", type->name, name);
        } else if (*(*text)++ == ':') {
            encode_scalar(field, take_word(text, " }"), out);
        } else {
            struct buf inner = BUF_INIT;
            encode(field->descriptor, text, &inner);
            (*text)++;
            put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
            put_bytes(out, buf_slice(&inner));
            buf_deinit(&inner);
        }
    }
}

void *etcd_parse(const ProtobufCMessageDescriptor *type, const char *text) {
    struct buf packed = BUF_INIT;
    encode(type, &text, &packed);
    void *message = rpc_unpack(type, buf_slice(&packed), &self->arena);
    assert_non_null(message);
    buf_deinit(&packed);
    return message;
}

/* ---- printing ------------------------------------------------------------------------------- */

static void print_bytes(struct slice bytes, struct buf *out) {
    for (size_t i = 0; i < bytes.len; i++)
        put_u8(out, bytes.data[i] == 0 ? '~' : bytes.data[i]);
}

static void print_kv(const Mvccpb__KeyValue *kv, struct buf *out) {
    print_bytes(rpc_slice(kv->key), out);
    put_u8(out, '=');
    print_bytes(rpc_slice(kv->value), out);
    buf_printf(out, "(%" PRId64 ",%" PRId64 ",%" PRId64, kv->create_revision, kv->mod_revision,
               kv->version);
    if (kv->lease != 0) buf_printf(out, ",%" PRId64, kv->lease);
    put_u8(out, ')');
}

static void print_fields(const ProtobufCMessageDescriptor *type, struct slice packed,
                         struct buf *out);

static void print_nested(const ProtobufCFieldDescriptor *field, struct slice packed,
                         struct buf *out) {
    void *message = rpc_unpack(field->descriptor, packed, &self->arena);
    if (field->descriptor == &etcdserverpb__response_header__descriptor) {
        buf_printf(out, "@%" PRId64, ((Etcdserverpb__ResponseHeader *)message)->revision);
    } else if (field->descriptor == &mvccpb__key_value__descriptor) {
        if (field->name[0] != 'k') buf_printf(out, "%s:", field->name);
        print_kv(message, out);
    } else {
        buf_printf(out, "%s{", field->name);
        print_fields(field->descriptor, packed, out);
        put_u8(out, '}');
    }
}

static void print_fields(const ProtobufCMessageDescriptor *type, struct slice packed,
                         struct buf *out) {
    for (struct reader reader = reader_of(packed); reader.len > 0;) {
        if (reader.len < packed.len) put_u8(out, ' ');
        uint64_t tag = get_varint(&reader);
        const ProtobufCFieldDescriptor *field =
            protobuf_c_message_descriptor_get_field(type, (unsigned)(tag >> 3));
        if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
            print_nested(field, get_bytes(&reader), out);
            continue;
        }
        buf_printf(out, "%s:", field->name);
        if (field->type == PROTOBUF_C_TYPE_ENUM)
            buf_append_string(out, protobuf_c_enum_descriptor_get_value(field->descriptor,
                                                                        (int)get_varint(&reader))
                                       ->name);
        else if ((tag & 7) == PROTOBUF_C_WIRE_TYPE_VARINT)
            buf_printf(out, "%" PRId64, (int64_t)get_varint(&reader));
        else
            print_bytes(get_bytes(&reader), out);
    }
}

static const char *print_responses(struct local_call *call) {
    struct buf text = BUF_INIT, packed = BUF_INIT;
    for (ProtobufCMessage *response; (response = local_call_take(call)) != NULL;) {
        if (text.len > 0) buf_append_string(&text, " | ");
        buf_clear(&packed);
        rpc_pack(&packed, response);
        print_fields(response->descriptor, buf_slice(&packed), &text);
    }
    buf_append_string(&text, call->text);
    const char *result = arena_string(&self->arena, buf_slice(&text));
    buf_deinit(&text);
    buf_deinit(&packed);
    return result;
}

/* ---- calls ---------------------------------------------------------------------------------- */

void etcd_send(struct local_call *call, const char *request) {
    local_call_send(call, etcd_parse(call->call.method->request, request));
}

struct local_call *etcd_start(const char *method, const char *format, ...) {
    struct local_call *call = local_call_open(etcd_solo_service(self->solo), method);
    ARENA_GROW(&self->arena, self->calls, self->call_count);
    self->calls[self->call_count++] = call;
    static char request[2 * ETCD_MAX_REQUEST_BYTES];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(request, sizeof request, format, arguments);
    va_end(arguments);
    etcd_send(call, request);
    return call;
}

static void await_call(struct local_call *call) {
    if (!call->finished && !sim_run_until(self->sim, local_call_finished, call, 10 * NS_PER_S))
        fail_msg("%s did not finish", call->call.method->path);
}

const char *etcd_result(struct local_call *call) {
    await_call(call);
    return print_responses(call);
}

void *etcd_response(struct local_call *call) {
    await_call(call);
    if (call->code != GRPC_OK) fail_msg("%s failed: %s", call->call.method->path, call->text);
    return call->responses[0];
}

const char *etcd_received(struct local_call *call) {
    etcd_wait_ms(10);
    return print_responses(call);
}
