/* sql_functions_crypt.c - pgcrypto's gen_random_bytes, and its crypt and gen_salt by libxcrypt.
 *
 * A password hash is slow by design, so crypt runs on a worker thread. The library cannot be
 * interrupted, so the cost of one hash is limited to a few seconds. */
#include <crypt.h>

#include "scan.h"
#include "sql_datetime.h"
#include "sql_registry.h"

enum { BLOWFISH_COST_MAX = 16, SETTING_MAX_BYTES = 64 };

static const struct method {
    const char *name;   /* for sql_is_among */
    const char *prefix; /* of its salts and hashes */
    int64_t rounds_default, rounds_min, rounds_max;
    size_t password_bytes; /* it ignores the rest; 0: it uses all */
} methods[] = {
    {" bf ", "$2a$", 6, 4, 31, 72},
    {" md5 ", "$1$", 1000, 1000, 1000, 0},
    {" xdes ", "_", 725, 1, 0xFFFFFF, 0},
    {" des ", "", 25, 25, 25, 8},
};

static enum status check_cost(int64_t cost, struct sql_error *error) {
    if (cost <= BLOWFISH_COST_MAX) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                         "the cost of a bf hash can be at most %d", BLOWFISH_COST_MAX);
}

SCALAR(gen_salt) {
    const struct method *method = methods;
    char random[16] = {0}, salt[CRYPT_GENSALT_OUTPUT_SIZE];
    while (!sql_is_among(args[0].text, method->name)) {
        if (++method == methods + ARRAY_LEN(methods))
            return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                                 "gen_salt: Unknown salt algorithm");
    }
    int64_t rounds = arg_count > 1 && args[1].integer ? args[1].integer : method->rounds_default;
    if (rounds < method->rounds_min || rounds > method->rounds_max ||
        (method->prefix[0] == '_' && rounds % 2 == 0))
        return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE,
                             "gen_salt: Incorrect number of rounds");
    if (method == methods) TRY(check_cost(rounds, error));
    if (method->rounds_min == method->rounds_max) rounds = 0; /* the library takes no count */
    if (context->random) context->random(context->random_arg, random, sizeof random);
    if (!crypt_gensalt_rn(method->prefix, (unsigned long)rounds, random, sizeof random, salt,
                          sizeof salt))
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "the system's libcrypt lacks this salt algorithm");
    return sql_text_result(context, slice_of_string(salt), out, error);
}

SCALAR(gen_random_bytes) {
    uint8_t bytes[1024] = {0};
    if (args[0].integer < 1 || args[0].integer > (int64_t)sizeof bytes)
        return sql_error_set(error, "39000", "Length not in range");
    size_t count = (size_t)args[0].integer;
    if (context->random) context->random(context->random_arg, bytes, count);
    return sql_text_result(context, slice_of(bytes, count), out, error);
}

struct hashing {
    char password[CRYPT_MAX_PASSPHRASE_SIZE], setting[SETTING_MAX_BYTES + 1];
    char hash[CRYPT_OUTPUT_SIZE]; /* empty if the setting is invalid */
};

static void hash_password(void *arg) {
    struct hashing *job = arg;
    struct crypt_data state = {0};
    const char *hash = crypt_rn(job->password, job->setting, &state, sizeof state);
    if (hash) memcpy(job->hash, hash, strlen(hash));
}

SCALAR(crypt_password) {
    struct slice password = args[0].text, setting = args[1].text;
    struct hashing job = {0};
    const struct method *method = methods;
    while (!slice_has_prefix(setting, slice_of_string(method->prefix)))
        method++;
    /* The library has other methods, whose time and memory a setting could choose freely. */
    if (method->prefix[0] == 0 && scan_peek(setting) == '$')
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED,
                             "salts that begin with $ are supported only for $2a$ and $1$");
    if (method->password_bytes > 0 && password.len > method->password_bytes)
        password.len = method->password_bytes;
    if (password.len >= sizeof job.password)
        return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                             "a password can have at most %zu bytes", sizeof job.password - 1);
    if (setting.len > SETTING_MAX_BYTES) setting.len = SETTING_MAX_BYTES;
    if (method->prefix[0] == 0 && setting.len > 2) setting.len = 2; /* more would mean bigcrypt */
    if (password.len > 0) memcpy(job.password, password.data, password.len);
    if (setting.len > 0) memcpy(job.setting, setting.data, setting.len);
    const char *cost = job.setting + strlen(method->prefix);
    if (method == methods && is_digit(cost[0]) && is_digit(cost[1]))
        TRY(check_cost(10 * (cost[0] - '0') + cost[1] - '0', error));
    if (!context->objects)
        return sql_error_set(error, SQLSTATE_FEATURE_NOT_SUPPORTED, "crypt is not supported here");
    TRY(context->objects->offload(context->objects->context, hash_password, &job, sizeof job,
                                  error));
    if (!job.hash[0]) return sql_error_set(error, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid salt");
    return sql_text_result(context, slice_of_string(job.hash), out, error);
}

#define T SQL_TEXT

static const struct sql_function functions[] = {
    /* Not immutable, because folding, indexes and ranges have no session to wait in. */
    TYPED_ROW("crypt", T, (T, T), .scalar = crypt_password, .volatility = SQL_STABLE),
    TYPED_ROW("gen_salt", T, (T), .scalar = gen_salt, .volatility = SQL_VOLATILE),
    TYPED_ROW("gen_salt", T, (T, SQL_INT4), .scalar = gen_salt, .volatility = SQL_VOLATILE),
    TYPED_ROW("gen_random_bytes", SQL_BYTEA, (SQL_INT4), .scalar = gen_random_bytes,
              .volatility = SQL_VOLATILE),
};

const struct sql_function_table sql_functions_crypt = {functions, ARRAY_LEN(functions)};
