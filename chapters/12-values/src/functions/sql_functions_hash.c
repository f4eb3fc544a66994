/* sql_functions_hash.c - hashtext and hashtextextended.
 *
 * Applications store these hashes and derive advisory lock keys from them, so the results must be
 * those of PostgreSQL on a little-endian machine. It uses Bob Jenkins' lookup3 with its own initial
 * state and last block, which is why no library can compute them. */
#include "sql_registry.h"

enum { BLOCK_BYTES = 12 };

static uint32_t rotate(uint32_t word, unsigned bits) { return word << bits | word >> (32 - bits); }

static void mix_state(uint32_t state[3]) {
    static const unsigned bits[] = {4, 6, 8, 16, 19, 4};
    for (size_t i = 0; i < ARRAY_LEN(bits); i++) {
        uint32_t *previous = &state[(i + 2) % 3];
        state[i % 3] = (state[i % 3] - *previous) ^ rotate(*previous, bits[i]);
        *previous += state[(i + 1) % 3];
    }
}

static uint64_t finish_state(uint32_t state[3]) {
    static const unsigned bits[] = {14, 11, 25, 16, 4, 14, 24};
    for (size_t i = 0; i < ARRAY_LEN(bits); i++) {
        uint32_t previous = state[(i + 1) % 3];
        state[(i + 2) % 3] = (state[(i + 2) % 3] ^ previous) - rotate(previous, bits[i]);
    }
    return (uint64_t)state[1] << 32 | state[2];
}

static uint64_t lookup3(struct slice text, uint64_t seed) {
    uint32_t initial = 0x9e3779b9 + 3923095 + (uint32_t)text.len;
    uint32_t state[3] = {initial + (uint32_t)(seed >> 32), initial + (uint32_t)seed, initial};
    if (seed != 0) mix_state(state);
    for (; text.len >= BLOCK_BYTES; text = slice_from(text, BLOCK_BYTES)) {
        for (size_t i = 0; i < BLOCK_BYTES; i++)
            state[i / 4] += (uint32_t)text.data[i] << (i % 4 * 8);
        mix_state(state);
    }
    /* The last block skips the lowest byte of the third word. */
    for (size_t i = 0; i < text.len; i++)
        state[i / 4] += (uint32_t)text.data[i] << ((i % 4 + i / 8) * 8);
    return finish_state(state);
}

SCALAR(hash_text) {
    uint64_t hash = lookup3(args[0].text, arg_count > 1 ? (uint64_t)args[1].integer : 0);
    out->integer = arg_count > 1 ? (int64_t)hash : (int32_t)hash;
    return STATUS_OK;
}

static const struct sql_function functions[] = {
    TYPED_ROW("hashtext", SQL_INT4, (SQL_TEXT), .scalar = hash_text),
    TYPED_ROW("hashtextextended", SQL_INT8, (SQL_TEXT, SQL_INT8), .scalar = hash_text),
};

const struct sql_function_table sql_functions_hash = {functions, ARRAY_LEN(functions)};
