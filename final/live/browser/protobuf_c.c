/* protobuf_c.c - the part of protobuf-c's runtime that our messages need: sizes, packing and
 * unpacking by the descriptors that protoc-c generates.
 *
 * For the page, where the system's library cannot be linked; tests/course/live holds it to what
 * that library does. Only what the .proto files of the tree use: proto3, no oneofs, and of the
 * scalars enums, bool, uint32, sint32, int64, uint64 and fixed64. Unknown fields are skipped, not
 * kept.
 *
 * The format: https://protobuf.dev/programming-guides/encoding */
#include <assert.h>
#include <protobuf-c/protobuf-c.h>
#include <string.h>

#include "mem.h"

const char protobuf_c_empty_string[] = "";

typedef const ProtobufCFieldDescriptor field_t;

static ProtobufCWireType wire_type(ProtobufCType type) {
    switch (type) {
    case PROTOBUF_C_TYPE_BOOL:
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_UINT64:
        return PROTOBUF_C_WIRE_TYPE_VARINT;
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_DOUBLE:
        return PROTOBUF_C_WIRE_TYPE_64BIT;
    default:
        assert(type == PROTOBUF_C_TYPE_STRING || type == PROTOBUF_C_TYPE_BYTES ||
               type == PROTOBUF_C_TYPE_MESSAGE);
        return PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
    }
}

/* Of the field's value in the C struct. */
static size_t value_size(ProtobufCType type) {
    switch (type) {
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_SINT32:
        return sizeof(uint32_t);
    case PROTOBUF_C_TYPE_BYTES:
        return sizeof(ProtobufCBinaryData);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    default:
        return sizeof(uint64_t);
    }
}

static uint64_t load_scalar(ProtobufCType type, const void *value) {
    uint32_t small;
    uint64_t large;
    if (value_size(type) == sizeof(large)) {
        memcpy(&large, value, sizeof(large));
        return large;
    }
    memcpy(&small, value, sizeof(small));
    if (type == PROTOBUF_C_TYPE_BOOL) return small != 0;
    if (type == PROTOBUF_C_TYPE_ENUM) return (uint64_t)(int64_t)(int32_t)small;
    if (type != PROTOBUF_C_TYPE_SINT32) return small;
    return (uint32_t)(small << 1 ^ (0 - (small >> 31))); /* zigzag */
}

static void store_scalar(ProtobufCType type, void *value, uint64_t number) {
    uint32_t small = (uint32_t)number;
    if (type == PROTOBUF_C_TYPE_BOOL) small = number != 0;
    if (type == PROTOBUF_C_TYPE_SINT32) small = small >> 1 ^ (0 - (small & 1));
    if (value_size(type) == sizeof(number))
        memcpy(value, &number, sizeof(number));
    else
        memcpy(value, &small, sizeof(small));
}

static size_t *count_of(const ProtobufCMessage *message, field_t *field) {
    return (size_t *)(void *)((char *)(uintptr_t)message + field->quantifier_offset);
}

static void *member_of(const ProtobufCMessage *message, field_t *field) {
    return (char *)(uintptr_t)message + field->offset;
}

/* ---- packing --------------------------------------------------------------------------------- */

/* Without `at` it only counts. */
struct packer {
    uint8_t *at;
    size_t len;
};

static void put(struct packer *out, const void *data, size_t len) {
    if (out->at && len > 0) memcpy(out->at + out->len, data, len);
    out->len += len;
}

static void put_varint(struct packer *out, uint64_t value) {
    uint8_t bytes[10];
    size_t len = 0;
    for (; value >= 0x80; value >>= 7)
        bytes[len++] = (uint8_t)(value | 0x80);
    bytes[len++] = (uint8_t)value;
    put(out, bytes, len);
}

static void put_scalar(struct packer *out, ProtobufCType type, const void *value) {
    uint64_t number = load_scalar(type, value);
    uint8_t bytes[8];
    if (wire_type(type) == PROTOBUF_C_WIRE_TYPE_VARINT) {
        put_varint(out, number);
        return;
    }
    for (int i = 0; i < 8; i++)
        bytes[i] = (uint8_t)(number >> 8 * i);
    put(out, bytes, sizeof(bytes));
}

static void put_message(struct packer *out, const ProtobufCMessage *message);

static void put_value(struct packer *out, field_t *field, const void *value) {
    if (wire_type(field->type) != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED) {
        put_scalar(out, field->type, value);
    } else if (field->type == PROTOBUF_C_TYPE_BYTES) {
        const ProtobufCBinaryData *bytes = value;
        put_varint(out, bytes->len);
        put(out, bytes->data, bytes->len);
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        const char *text = *(const char *const *)value;
        size_t len = text ? strlen(text) : 0;
        put_varint(out, len);
        put(out, text, len);
    } else {
        const ProtobufCMessage *inner = *(const ProtobufCMessage *const *)value;
        put_varint(out, protobuf_c_message_get_packed_size(inner));
        put_message(out, inner);
    }
}

/* What proto3 leaves out. */
static bool is_default(field_t *field, const void *value) {
    if (field->type == PROTOBUF_C_TYPE_BYTES) return ((const ProtobufCBinaryData *)value)->len == 0;
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) return *(const void *const *)value == NULL;
    if (field->type != PROTOBUF_C_TYPE_STRING) return load_scalar(field->type, value) == 0;
    const char *text = *(const char *const *)value;
    return !text || *text == '\0';
}

static void put_tag(struct packer *out, field_t *field, ProtobufCWireType type) {
    put_varint(out, (uint64_t)field->id << 3 | type);
}

static void put_repeated(struct packer *out, field_t *field, const char *values, size_t count) {
    size_t size = value_size(field->type);
    if (count > 0 && (field->flags & PROTOBUF_C_FIELD_FLAG_PACKED)) {
        struct packer sizes = {0};
        for (size_t i = 0; i < count; i++)
            put_scalar(&sizes, field->type, values + i * size);
        put_tag(out, field, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED);
        put_varint(out, sizes.len);
        for (size_t i = 0; i < count; i++)
            put_scalar(out, field->type, values + i * size);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        put_tag(out, field, wire_type(field->type));
        put_value(out, field, values + i * size);
    }
}

static void put_message(struct packer *out, const ProtobufCMessage *message) {
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        field_t *field = &message->descriptor->fields[i];
        const void *member = member_of(message, field);
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            put_repeated(out, field, *(const char *const *)member, *count_of(message, field));
        } else if (!is_default(field, member)) {
            put_tag(out, field, wire_type(field->type));
            put_value(out, field, member);
        }
    }
}

size_t protobuf_c_message_get_packed_size(const ProtobufCMessage *message) {
    struct packer out = {0};
    put_message(&out, message);
    return out.len;
}

size_t protobuf_c_message_pack(const ProtobufCMessage *message, uint8_t *at) {
    struct packer out = {.at = at};
    put_message(&out, message);
    return out.len;
}

size_t protobuf_c_message_pack_to_buffer(const ProtobufCMessage *message, ProtobufCBuffer *buffer) {
    size_t len = protobuf_c_message_get_packed_size(message);
    uint8_t *bytes = mem_alloc(len);
    protobuf_c_message_pack(message, bytes);
    buffer->append(buffer, len, bytes);
    mem_free(bytes);
    return len;
}

/* ---- memory ---------------------------------------------------------------------------------- */

static void *take(ProtobufCAllocator *allocator, size_t size) {
    return allocator ? allocator->alloc(allocator->allocator_data, size) : mem_alloc(size);
}

static void give_back(ProtobufCAllocator *allocator, void *memory) {
    if (!memory) return;
    if (allocator)
        allocator->free(allocator->allocator_data, memory);
    else
        mem_free(memory);
}

static void free_value(field_t *field, void *value, ProtobufCAllocator *allocator) {
    if (field->type == PROTOBUF_C_TYPE_BYTES) {
        give_back(allocator, ((ProtobufCBinaryData *)value)->data);
    } else if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        protobuf_c_message_free_unpacked(*(ProtobufCMessage **)value, allocator);
    } else if (field->type == PROTOBUF_C_TYPE_STRING) {
        char *text = *(char **)value;
        if (text != field->default_value) give_back(allocator, text);
    }
}

void protobuf_c_message_free_unpacked(ProtobufCMessage *message, ProtobufCAllocator *allocator) {
    if (!message) return;
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        field_t *field = &message->descriptor->fields[i];
        void *member = member_of(message, field);
        if (field->label != PROTOBUF_C_LABEL_REPEATED) {
            free_value(field, member, allocator);
            continue;
        }
        char *values = *(char **)member;
        for (size_t k = 0; values && k < *count_of(message, field); k++)
            free_value(field, values + k * value_size(field->type), allocator);
        give_back(allocator, values);
    }
    give_back(allocator, message);
}

/* ---- unpacking ------------------------------------------------------------------------------- */

struct unpacker {
    const uint8_t *at;
    size_t len;
};

static bool take_varint(struct unpacker *in, uint64_t *out) {
    *out = 0;
    for (unsigned shift = 0; shift < 70 && in->len > 0; shift += 7) {
        uint8_t byte = *in->at++;
        in->len--;
        if (shift < 64) *out |= (uint64_t)(byte & 0x7f) << shift;
        if (byte < 0x80) return true;
    }
    return false;
}

static bool take_bytes(struct unpacker *in, size_t len, struct unpacker *out) {
    if (len > in->len) return false;
    *out = (struct unpacker){in->at, len};
    in->at += len;
    in->len -= len;
    return true;
}

/* One value on the wire: a number, or bytes. */
struct wire_value {
    ProtobufCWireType type;
    uint64_t number;
    struct unpacker bytes;
};

static bool take_wire_value(struct unpacker *in, ProtobufCWireType type, struct wire_value *out) {
    uint64_t len;
    *out = (struct wire_value){.type = type};
    switch (type) {
    case PROTOBUF_C_WIRE_TYPE_VARINT:
        return take_varint(in, &out->number);
    case PROTOBUF_C_WIRE_TYPE_32BIT:
        return take_bytes(in, 4, &out->bytes);
    case PROTOBUF_C_WIRE_TYPE_64BIT:
        if (!take_bytes(in, 8, &out->bytes)) return false;
        for (int i = 0; i < 8; i++)
            out->number |= (uint64_t)out->bytes.at[i] << 8 * i;
        return true;
    case PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED:
        return take_varint(in, &len) && len <= in->len && take_bytes(in, (size_t)len, &out->bytes);
    default:
        return false;
    }
}

/* The next field that the descriptor knows; *field NULL at the end. */
static bool take_field(struct unpacker *in, const ProtobufCMessageDescriptor *descriptor,
                       field_t **field, struct wire_value *value) {
    uint64_t tag;
    for (*field = NULL; in->len > 0;) {
        if (!take_varint(in, &tag) || !take_wire_value(in, tag & 7, value)) return false;
        for (unsigned i = 0; i < descriptor->n_fields; i++)
            if (descriptor->fields[i].id == tag >> 3) *field = &descriptor->fields[i];
        if (*field) return true;
    }
    return true;
}

static bool is_packed(field_t *field, const struct wire_value *value) {
    return value->type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED &&
           value->type != wire_type(field->type);
}

static bool set_value(field_t *field, void *out, const struct wire_value *value,
                      ProtobufCAllocator *allocator) {
    size_t len = value->bytes.len;
    if (value->type != wire_type(field->type)) return false;
    if (value->type != PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED) {
        store_scalar(field->type, out, value->number);
        return true;
    }
    if (field->type == PROTOBUF_C_TYPE_MESSAGE) {
        *(ProtobufCMessage **)out =
            protobuf_c_message_unpack(field->descriptor, allocator, len, value->bytes.at);
        return *(void **)out != NULL;
    }
    bool is_text = field->type == PROTOBUF_C_TYPE_STRING;
    uint8_t *copy = len > 0 || is_text ? take(allocator, len + is_text) : NULL;
    if (!copy && (len > 0 || is_text)) return false;
    if (len > 0) memcpy(copy, value->bytes.at, len);
    if (is_text) {
        copy[len] = '\0';
        *(char **)out = (char *)copy;
    } else {
        *(ProtobufCBinaryData *)out = (ProtobufCBinaryData){.len = len, .data = copy};
    }
    return true;
}

static bool add_repeated(ProtobufCMessage *message, field_t *field, struct wire_value *value,
                         ProtobufCAllocator *allocator) {
    size_t size = value_size(field->type), *count = count_of(message, field);
    char *values = *(char **)member_of(message, field);
    if (!is_packed(field, value)) {
        memset(values + *count * size, 0, size);
        return set_value(field, values + (*count)++ * size, value, allocator);
    }
    while (value->bytes.len > 0) {
        struct wire_value one;
        if (!take_wire_value(&value->bytes, wire_type(field->type), &one)) return false;
        store_scalar(field->type, values + (*count)++ * size, one.number);
    }
    return true;
}

/* Gives each repeated field an array of the size that it will need. */
static bool make_arrays(ProtobufCMessage *message, struct unpacker in,
                        ProtobufCAllocator *allocator) {
    const ProtobufCMessageDescriptor *descriptor = message->descriptor;
    struct wire_value value;
    field_t *field;
    while (take_field(&in, descriptor, &field, &value) && field) {
        if (field->label != PROTOBUF_C_LABEL_REPEATED) continue;
        if (!is_packed(field, &value)) ++*count_of(message, field);
        for (struct wire_value one; is_packed(field, &value) && value.bytes.len > 0;
             ++*count_of(message, field))
            if (!take_wire_value(&value.bytes, wire_type(field->type), &one)) break;
    }
    bool made = true;
    for (unsigned i = 0; i < descriptor->n_fields; i++) {
        field = &descriptor->fields[i];
        if (field->label != PROTOBUF_C_LABEL_REPEATED) continue;
        size_t *count = count_of(message, field), wanted = *count;
        *count = 0;
        if (wanted == 0 || !made) continue;
        void *values = take(allocator, wanted * value_size(field->type));
        *(void **)member_of(message, field) = values;
        made = values != NULL;
    }
    return made;
}

ProtobufCMessage *protobuf_c_message_unpack(const ProtobufCMessageDescriptor *descriptor,
                                            ProtobufCAllocator *allocator, size_t len,
                                            const uint8_t *data) {
    struct unpacker in = {data, len};
    ProtobufCMessage *message = take(allocator, descriptor->sizeof_message);
    struct wire_value value;
    field_t *field = NULL;
    if (!message) return NULL;
    descriptor->message_init(message);
    bool good = make_arrays(message, in, allocator);
    while (good && (good = take_field(&in, descriptor, &field, &value)) && field) {
        void *member = member_of(message, field);
        if (field->label == PROTOBUF_C_LABEL_REPEATED) {
            good = add_repeated(message, field, &value, allocator);
            continue;
        }
        /* of the same field, met twice: the last one counts */
        free_value(field, member, allocator);
        memset(member, 0, value_size(field->type));
        good = set_value(field, member, &value, allocator);
    }
    if (good) return message;
    protobuf_c_message_free_unpacked(message, allocator);
    return NULL;
}
