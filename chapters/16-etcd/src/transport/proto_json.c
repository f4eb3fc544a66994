/* proto_json.c - JSON is encoded straight to protobuf's wire format; messages are read through the
 * offsets in their descriptors. */
#include "proto_json.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>

#include "base64.h"
#include "codec.h"
#include "grpc_wire.h"
#include "mem.h"

/* ---- from JSON ------------------------------------------------------------------------------ */

static bool read_integer(const json_t *value, bool is_signed, uint64_t *out) {
    if (json_is_integer(value)) {
        *out = (uint64_t)json_integer_value(value);
        return is_signed || json_integer_value(value) >= 0;
    }
    const char *text = json_string_value(value);
    if (text == NULL || !isdigit((unsigned char)text[is_signed && text[0] == '-'])) return false;
    char *end;
    errno = 0;
    *out = is_signed ? (uint64_t)strtoll(text, &end, 10) : strtoull(text, &end, 10);
    return errno == 0 && *end == '\0';
}

static bool read_enum(const ProtobufCEnumDescriptor *type, const json_t *value, uint64_t *out) {
    if (json_is_integer(value)) return read_integer(value, false, out) && *out <= INT32_MAX;
    if (!json_is_string(value)) return false;
    const ProtobufCEnumValue *found =
        protobuf_c_enum_descriptor_get_value_by_name(type, json_string_value(value));
    if (found != NULL) *out = (uint64_t)found->value;
    return found != NULL;
}

static enum status expect(bool valid, const char *what, struct error *error) {
    return valid ? STATUS_OK : error_set(error, STATUS_INVALID, "expected %s", what);
}

static enum status encode_message(const ProtobufCMessageDescriptor *type, const json_t *object,
                                  unsigned depth, struct buf *out, struct error *error);

/* Sets `number` or `bytes`, depending on the field's wire type. */
static enum status read_value(const ProtobufCFieldDescriptor *field, const json_t *value,
                              unsigned depth, uint64_t *number, struct buf *bytes,
                              struct error *error) {
    struct slice text = slice_of(json_string_value(value), json_string_length(value));
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT64:
        return expect(read_integer(value, true, number), "a 64-bit integer", error);
    case PROTOBUF_C_TYPE_UINT64:
        return expect(read_integer(value, false, number), "an unsigned 64-bit integer", error);
    case PROTOBUF_C_TYPE_BOOL:
        *number = json_is_true(value);
        return expect(json_is_boolean(value), "true or false", error);
    case PROTOBUF_C_TYPE_ENUM:
        return expect(read_enum(field->descriptor, value, number), "a value of its enum", error);
    case PROTOBUF_C_TYPE_STRING:
        buf_append_slice(bytes, text);
        return expect(json_is_string(value), "a string", error);
    case PROTOBUF_C_TYPE_BYTES:
        return expect(json_is_string(value) && base64_decode(text, bytes), "base64", error);
    case PROTOBUF_C_TYPE_MESSAGE:
        return encode_message(field->descriptor, value, depth + 1, bytes, error);
    default:
        abort();
    }
}

static enum status encode_value(const ProtobufCFieldDescriptor *field, const json_t *value,
                                unsigned depth, struct buf *out, struct error *error) {
    uint64_t number = 0;
    struct buf bytes = BUF_INIT;
    enum status status = read_value(field, value, depth, &number, &bytes, error);
    if (field->type == PROTOBUF_C_TYPE_STRING || field->type == PROTOBUF_C_TYPE_BYTES ||
        field->type == PROTOBUF_C_TYPE_MESSAGE) {
        put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
        put_bytes(out, buf_slice(&bytes));
    } else {
        put_varint(out, field->id << 3 | PROTOBUF_C_WIRE_TYPE_VARINT);
        put_varint(out, number);
    }
    buf_deinit(&bytes);
    return status;
}

static enum status encode_field(const ProtobufCFieldDescriptor *field, const json_t *value,
                                unsigned depth, struct buf *out, struct error *error) {
    if (value == NULL || json_is_null(value)) return STATUS_OK;
    if (field->label != PROTOBUF_C_LABEL_REPEATED)
        return encode_value(field, value, depth, out, error);
    for (size_t i = 0; i < json_array_size(value); i++)
        TRY(encode_value(field, json_array_get(value, i), depth, out, error));
    return expect(json_is_array(value), "an array", error);
}

/* Finds "range_end" or "rangeEnd". */
static const json_t *find_member(const json_t *object, const char *name) {
    const json_t *value = json_object_get(object, name);
    if (value != NULL) return value;
    char camel[64] = "";
    for (size_t len = 0; *name != '\0' && len + 1 < sizeof(camel); name++)
        camel[len++] = name[0] == '_' && name[1] != '\0' ? (char)toupper(*++name) : *name;
    return json_object_get(object, camel);
}

static enum status encode_message(const ProtobufCMessageDescriptor *type, const json_t *object,
                                  unsigned depth, struct buf *out, struct error *error) {
    if (depth > PROTO_JSON_MAX_DEPTH)
        return error_set(error, STATUS_TOO_LARGE, "more than %d nested objects",
                         PROTO_JSON_MAX_DEPTH);
    TRY(expect(json_is_object(object), "an object", error));
    for (unsigned i = 0; i < type->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &type->fields[i];
        enum status status =
            encode_field(field, find_member(object, field->name), depth, out, error);
        if (status == STATUS_INVALID) return error_prefix(error, "%s", field->name);
        TRY(status);
    }
    return STATUS_OK;
}

/* An upper bound, taken before parsing: two bytes of JSON can need two hundred in memory. */
static size_t count_values(struct slice text) {
    size_t count = 0;
    for (size_t i = 0; i < text.len; i++)
        count += text.data[i] == ',' || text.data[i] == '[' || text.data[i] == '{';
    return count;
}

enum status proto_json_parse(const ProtobufCMessageDescriptor *descriptor, struct slice text,
                             struct buf *frames, size_t *count, struct error *error) {
    if (count_values(text) > PROTO_JSON_MAX_VALUES)
        return error_set(error, STATUS_TOO_LARGE, "more than %d JSON values",
                         PROTO_JSON_MAX_VALUES);
    for (*count = 0;; ++*count) {
        while (text.len > 0 && isspace(text.data[0]))
            text = slice_from(text, 1);
        if (text.len == 0) return STATUS_OK;
        json_error_t problem;
        json_t *object =
            json_loadb((const char *)text.data, text.len, JSON_DISABLE_EOF_CHECK, &problem);
        if (object == NULL)
            return error_set(error, STATUS_INVALID, "malformed JSON: %s", problem.text);
        text = slice_from(text, (size_t)problem.position);
        struct buf message = BUF_INIT;
        enum status status = encode_message(descriptor, object, 1, &message, error);
        grpc_frame_write(frames, buf_slice(&message));
        buf_deinit(&message);
        json_decref(object);
        TRY(status);
    }
}

/* ---- to JSON -------------------------------------------------------------------------------- */

static json_t *from_bytes(ProtobufCBinaryData bytes) {
    struct buf text = BUF_INIT;
    base64_encode(slice_of(bytes.data, bytes.len), &text);
    json_t *value = json_stringn_nocheck((const char *)text.data, text.len);
    buf_deinit(&text);
    return value;
}

static json_t *from_enum(const ProtobufCEnumDescriptor *type, int number) {
    const ProtobufCEnumValue *found = protobuf_c_enum_descriptor_get_value(type, number);
    return found != NULL ? json_string(found->name) : json_integer(number);
}

static json_t *from_element(const ProtobufCFieldDescriptor *field, const void *array, size_t i) {
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT64:
        return json_sprintf("%" PRId64, ((const int64_t *)array)[i]);
    case PROTOBUF_C_TYPE_UINT64:
        return json_sprintf("%" PRIu64, ((const uint64_t *)array)[i]);
    case PROTOBUF_C_TYPE_BOOL:
        return json_boolean(((const protobuf_c_boolean *)array)[i]);
    case PROTOBUF_C_TYPE_ENUM:
        return from_enum(field->descriptor, ((const int *)array)[i]);
    case PROTOBUF_C_TYPE_STRING:
        return json_string(((char *const *)array)[i]);
    case PROTOBUF_C_TYPE_BYTES:
        return from_bytes(((const ProtobufCBinaryData *)array)[i]);
    case PROTOBUF_C_TYPE_MESSAGE:
        return proto_json_from_message(((ProtobufCMessage *const *)array)[i]);
    default:
        abort();
    }
}

static bool is_default(const ProtobufCFieldDescriptor *field, const void *member) {
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
        return *(const uint64_t *)member == 0;
    case PROTOBUF_C_TYPE_STRING:
        return **(char *const *)member == '\0';
    case PROTOBUF_C_TYPE_BYTES:
        return ((const ProtobufCBinaryData *)member)->len == 0;
    case PROTOBUF_C_TYPE_MESSAGE:
        return *(ProtobufCMessage *const *)member == NULL;
    default:
        return *(const int *)member == 0;
    }
}

/* NULL if the field is omitted. Its quantifier is the length of an array, or the case of a
 * oneof. */
static json_t *from_field(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field) {
    const void *member = (const char *)message + field->offset;
    const void *quantifier = (const char *)message + field->quantifier_offset;
    if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
        return *(const uint32_t *)quantifier == field->id ? from_element(field, member, 0) : NULL;
    if (field->label != PROTOBUF_C_LABEL_REPEATED)
        return is_default(field, member) ? NULL : from_element(field, member, 0);
    size_t count = *(const size_t *)quantifier;
    json_t *array = count > 0 ? json_array() : NULL;
    for (size_t i = 0; i < count; i++)
        json_array_append_new(array, from_element(field, *(void *const *)member, i));
    return array;
}

json_t *proto_json_from_message(const ProtobufCMessage *message) {
    json_t *object = json_object();
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        json_t *value = from_field(message, field);
        if (value != NULL) json_object_set_new_nocheck(object, field->name, value);
    }
    return object;
}

static int append_text(const char *text, size_t len, void *out) {
    buf_append(out, text, len);
    return 0;
}

void proto_json_print(json_t *value, struct buf *out) {
    if (json_dump_callback(value, append_text, out, JSON_COMPACT) != 0) abort(); /* out of memory */
    buf_append_byte(out, '\n');
    json_decref(value);
}
