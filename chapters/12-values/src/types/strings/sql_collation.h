/* sql_collation.h - collations: their IDs and names, and the locale of a database.
 *
 * "C", "POSIX" and ucs_basic sort by bytes, and know only ASCII letters. A *linguistic* collation
 * sorts as glibc or ICU does for a language (sql_collator.h). All are deterministic: only identical
 * strings are equal. So equality, hashing and stored keys are the same under every collation. */
#ifndef CAIRN_SQL_COLLATION_H
#define CAIRN_SQL_COLLATION_H

#include "sql_type.h"

/* The values are OIDs of pg_collation, and are stored in descriptors. */
enum sql_collation {
    SQL_COLLATION_NONE = 0, /* not named: inherited from the type, or in an index from the column */
    SQL_COLLATION_CONFLICT = 1, /* of a value whose inputs have different ones; never stored */
    SQL_COLLATION_DEFAULT = 100,
    SQL_COLLATION_C = 950,
    SQL_COLLATION_POSIX = 951,
    SQL_COLLATION_UCS_BASIC = 12340,
    /* The bits below this one hold the provider, the spelling, the language and the region, so no
     * catalog is needed to interpret an ID. From feature level 10. */
    SQL_COLLATION_LINGUISTIC = 1 << 30
};

struct sql_locale {
    /* Linguistic, or NONE for byte order. If it is ICU's, it also maps case. */
    enum sql_collation collation;
    bool unicode; /* letters extend beyond ASCII: LC_CTYPE is not C */
};

static inline bool sql_collation_is_linguistic(enum sql_collation collation) {
    return collation >= SQL_COLLATION_LINGUISTIC;
}
bool sql_collation_is_icu(enum sql_collation collation);

/* The collation that COLLATE means by this name, or NONE if none can have it. Whether a library
 * knows the locale is not checked. */
enum sql_collation sql_collation_by_name(const char *name);
/* The same for a locale of CREATE DATABASE, such as en_US.UTF-8, or en-US for ICU. */
enum sql_collation sql_collation_by_locale(const char *locale, bool is_icu);

struct sql_collation_name {
    char text[16];
};
/* Its name in pg_collation. Empty for NONE, and for a number that is no collation. */
struct sql_collation_name sql_collation_name(enum sql_collation collation);
/* The locale of a linguistic collation: en_US.utf8, or en-US for ICU. */
struct sql_collation_name sql_collation_locale(enum sql_collation collation);

/* The collation of a value of this type: `named`, unless that is NONE. NONE if the type is neither
 * a string nor an array of strings. */
enum sql_collation sql_collation_of(enum sql_type type, enum sql_collation named);
/* Does the order of this type depend on a collation? That of jsonb does, on the database's. */
bool sql_collation_orders(enum sql_type type);

#endif
