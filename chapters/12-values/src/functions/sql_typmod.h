/* sql_typmod.h - a type and its modifier, as information_schema describes them. */
#ifndef CAIRN_SQL_TYPMOD_H
#define CAIRN_SQL_TYPMOD_H

#include "sql_datum.h"

/* Each is an int4, and NULL if it does not apply to the type. */
struct sql_modifiers {
    struct sql_datum characters, octets, precision, radix, scale, second_digits;
};

/* The modifier may be any number. */
struct sql_modifiers sql_modifiers_of(struct sql_typed typed);

#endif
