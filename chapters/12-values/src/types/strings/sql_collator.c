/* sql_collator.c - the only code that calls glibc's and ICU's collation functions. */
#include "sql_collator.h"

#include <locale.h>
#include <stdatomic.h>
#include <stdio.h>
#include <unicode/ucasemap.h>
#include <unicode/ucol.h>

#include "codec.h"
#include "expect.h"
#include "mem.h"

/* Other C libraries have the same functions, but sort differently or ignore the locale. */
#ifdef __GLIBC__
#include <gnu/libc-version.h>
#else
#define gnu_get_libc_version() ""
#endif

/* ---- loading -------------------------------------------------------------------------------- */

/* An insert-only hash table. It has room for every locale that the two libraries know. */
enum { SLOTS = 4093 };
static struct slot {
    _Atomic uint32_t collation;
    void *_Atomic handle; /* a UCollator or a locale_t */
} slots[SLOTS];

static void *loaded(enum sql_collation collation) {
    for (uint32_t i = collation % SLOTS; slots[i].collation != 0; i = (i + 1) % SLOTS)
        if (slots[i].collation == collation) return slots[i].handle;
    return NULL;
}

/* False if another thread was first. */
static bool publish(enum sql_collation collation, void *handle) {
    for (uint32_t i = collation % SLOTS;; i = (i + 1) % SLOTS) {
        uint32_t found = 0;
        if (atomic_compare_exchange_strong(&slots[i].collation, &found, collation) ||
            found == collation)
            return atomic_compare_exchange_strong(&slots[i].handle, &(void *){NULL}, handle);
    }
}

/* ucol_open accepts any name, and falls back to the root locale. */
static void open_icu(enum sql_collation collation) {
    struct sql_collation_name locale = sql_collation_locale(collation);
    enum sql_collation wanted = sql_collation_by_locale(locale.text, true);
    bool is_known = strcmp(locale.text, "und") == 0;
    for (int32_t i = 0; i < uloc_countAvailable() && !is_known; i++)
        is_known = sql_collation_by_locale(uloc_getAvailable(i), true) == wanted;
    UErrorCode code = U_ZERO_ERROR;
    UCollator *collator = is_known && locale.text[0] ? ucol_open(locale.text, &code) : NULL;
    if (collator && !publish(collation, collator)) ucol_close(collator);
}

/* Without a suffix, glibc would choose the locale's traditional encoding. */
static struct sql_collation_name libc_name(enum sql_collation collation) {
    struct sql_collation_name name = sql_collation_locale(collation);
    size_t len = strcspn(name.text, ".");
    snprintf(name.text + len, sizeof name.text - len, ".UTF-8");
    return name;
}

#ifdef __GLIBC__
static void open_libc(enum sql_collation collation) {
    locale_t locale = newlocale(LC_COLLATE_MASK, libc_name(collation).text, NULL);
    if (locale && !publish(collation, locale)) freelocale(locale);
}
#else
static void open_libc(enum sql_collation collation) { (void)collation; }
#define strcoll_l(a, b, locale) 0
#endif

enum status sql_collator_load(enum sql_collation collation, struct sql_error *error) {
    bool is_icu = sql_collation_is_icu(collation);
    if (!loaded(collation)) (is_icu ? open_icu : open_libc)(collation);
    if (loaded(collation)) return STATUS_OK;
    (void)sql_error_set(error, SQLSTATE_UNDEFINED_OBJECT,
                        "%slocale \"%s\" is not installed on this node", is_icu ? "ICU " : "",
                        sql_collation_locale(collation).text);
    if (is_icu)
        sql_error_hint(error, "pg_collation lists the ICU locales.");
    else if (!gnu_get_libc_version()[0])
        sql_error_hint(error, "It needs glibc, which this system lacks. Use an ICU locale.");
    else
        sql_error_hint(error,
                       "On every node, add \"%s UTF-8\" to /etc/locale.gen, run locale-gen, and "
                       "restart the node.",
                       libc_name(collation).text);
    return STATUS_UNSUPPORTED;
}

/* ---- order and case ------------------------------------------------------------------------- */

int sql_collator_compare(enum sql_collation collation, struct slice a, struct slice b) {
    const char *x = (const char *)a.data, *y = (const char *)b.data;
    void *handle = loaded(collation);
    UErrorCode code = U_ZERO_ERROR;
    if (slice_equal(a, b) || !EXPECTED(handle)) return 0;
    int order = sql_collation_is_icu(collation)
                    ? ucol_strcollUTF8(handle, x, (int32_t)a.len, y, (int32_t)b.len, &code)
                    : strcoll_l(x, y, handle);
    (void)EXPECTED(U_SUCCESS(code));
    return order != 0 ? order : slice_compare(a, b);
}

/* glibc's strxfrm contradicts its strcoll for some strings, such as "12a" and "1-2a". */
int64_t sql_collator_abbreviate(enum sql_collation collation, struct slice text) {
    void *handle = loaded(collation);
    if (!sql_collation_is_icu(collation) || !EXPECTED(handle)) return 0;
    uint8_t key[sizeof(int64_t)] = {0};
    uint32_t state[2] = {0};
    UErrorCode code = U_ZERO_ERROR;
    UCharIterator characters;
    uiter_setUTF8(&characters, (const char *)text.data, (int32_t)text.len);
    ucol_nextSortKeyPart(handle, &characters, state, key, sizeof key, &code);
    (void)EXPECTED(U_SUCCESS(code));
    return (int64_t)(load_u64be(key) >> 1);
}

enum status sql_collator_map_case(enum sql_collation collation, enum sql_letter_case target,
                                  struct slice text, struct buf *out, struct sql_error *error) {
    enum { GROWTH_MAX = 3 }; /* as from U+0390 to its three capitals */
    if (text.len == 0) return STATUS_OK;
    TRY(sql_collator_load(collation, error));
    UErrorCode code = U_ZERO_ERROR;
    UCaseMap *map = ucasemap_open(sql_collation_locale(collation).text, 0, &code);
    int32_t len = (int32_t)text.len, room = len < INT32_MAX / GROWTH_MAX ? len * GROWTH_MAX : 0;
    const char *from = (const char *)text.data;
    char *to = mem_alloc((size_t)room + 1);
    len = target == SQL_CASE_LOWER   ? ucasemap_utf8ToLower(map, to, room, from, len, &code)
          : target == SQL_CASE_UPPER ? ucasemap_utf8ToUpper(map, to, room, from, len, &code)
                                     : ucasemap_utf8ToTitle(map, to, room, from, len, &code);
    if (U_SUCCESS(code)) buf_append(out, to, (size_t)len);
    mem_free(to);
    ucasemap_close(map);
    if (U_SUCCESS(code)) return STATUS_OK;
    return sql_error_set(error, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "case conversion failed: %s",
                         u_errorName(code));
}

/* ---- what there is -------------------------------------------------------------------------- */

void sql_collator_list(void (*visit)(void *arg, enum sql_collation collation), void *arg) {
    visit(arg, sql_collation_by_name("unicode"));
    visit(arg, sql_collation_by_name("und-x-icu"));
    for (int32_t i = 0; i < uloc_countAvailable(); i++) {
        const char *locale = uloc_getAvailable(i);
        enum sql_collation icu = sql_collation_by_locale(locale, true);
        if (icu == SQL_COLLATION_NONE) continue; /* it has a script or a variant */
        visit(arg, icu);
        if (!strchr(locale, '_')) continue;
        struct sql_collation_name encoded;
        snprintf(encoded.text, sizeof encoded.text, "%.7s.utf8", locale);
        visit(arg, sql_collation_by_name(locale));
        visit(arg, sql_collation_by_name(encoded.text));
    }
}

const char *sql_collator_versions(struct arena *arena) {
    UVersionInfo icu;
    u_getVersion(icu);
    return arena_printf(arena, "glibc %s, ICU %d.%d", gnu_get_libc_version(), icu[0], icu[1]);
}
