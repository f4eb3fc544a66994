/* sql_object.h - what functions and casts may ask about tables, indexes and all else that has an
 * OID.
 *
 * `'stone'::regclass` and pg_get_indexdef(oid) need the catalog, which is far above this layer:
 * whoever keeps it answers. May suspend the coroutine. */
#ifndef CAIRN_SQL_OBJECT_H
#define CAIRN_SQL_OBJECT_H

#include "sql_enum.h"

struct sql_object;

/* Each with what it is asked about. Where there is no such object the answer is NULL, but for
 * SQL_ASK_OID. */
enum sql_question {
    /* a name [, whether it is in a stored definition, and so needs no USAGE on its schema]; the
     * answer's type (REGCLASS...) says of what. PostgreSQL's errors */
    SQL_ASK_OID,
    /* an OID, whose type says of what: with its schema, unless it is in the path */
    SQL_ASK_NAME,
    /* an OID: does its type's name find it without a schema? */
    SQL_ASK_TYPE_VISIBLE,
    /* a user (NULL: the current one); a REGCLASS, a REGNAMESPACE or else a database; one privilege;
 * whether with grant option: is it held? */
    SQL_ASK_PRIVILEGE,
    SQL_ASK_MEMBERSHIP,  /* the same for a role, and MEMBER or USAGE */
    SQL_ASK_DEFAULT_ACL, /* a letter for the kind of object, and the OID of its owner */
    SQL_ASK_USER,        /* the OID of a role: its name, without quotes */

    SQL_ASK_VISIBLE,     /* an OID: does its relation's name find it without a schema? */
    SQL_ASK_COLUMN,      /* an OID, and a column's name or number: the name */
    SQL_ASK_IS_SEQUENCE, /* the OID of a relation */
    SQL_ASK_IS_TABLE,    /* the same */
    SQL_ASK_ROW_COUNT,   /* the same: the estimate of the last ANALYZE, or 0 */
    SQL_ASK_INDEX,       /* an OID [, a column's number; 0: all]: CREATE INDEX ... */
    SQL_ASK_CONSTRAINT,  /* an OID: PRIMARY KEY (id) */
    SQL_ASK_VIEW,        /* an OID: SELECT ... */
    SQL_ASK_RULE,        /* the OID of a view's rule, which is the view's: CREATE RULE ... */
    SQL_ASK_PROPERTY,    /* an index, a column's number, a name: whether it has that property */
    SQL_ASK_ARGUMENTS,   /* the OID of a function: what it takes */
    SQL_ASK_RESULT,      /* the same: what it returns */
    SQL_ASK_SIGNATURE,   /* the same: what it takes, without defaults */
    SQL_ASK_BODY,        /* the same: RETURN ..., or NULL for a quoted body */
    SQL_ASK_FUNCTION,    /* the same: CREATE OR REPLACE FUNCTION ... */
    SQL_ASK_TRIGGER,     /* an OID: CREATE TRIGGER ... */
    SQL_ASK_DEPTH,       /* nothing: how many triggers are running */
    SQL_ASK_KEYWORD,     /* a row and a column of pg_get_keywords(), from 0: the value as text */
    SQL_ASK_EXTENSION,   /* the same of pg_available_extensions() */
    SQL_ASK_LAST_VALUE,  /* the OID of a sequence: the value that it issued last */
    SQL_ASK_SEQUENCE,    /* names of a table and a column: that of its sequence, with the schema */
    SQL_ASK_SETTING,     /* a name [, whether NULL will do]: its value. 42704 if there is none */
    SQL_ASK_TO_SET,      /* a name, a value, whether for this transaction only: the value */
    SQL_ASK_IDENTIFIER,  /* a text: how it is written as a name, in quotes if need be */
    SQL_ASK_SNAPSHOT,    /* nothing: the transaction's read timestamp */
    /* how (enum sql_lock_wish), a key of one number or two: whether it is done */
    SQL_ASK_TO_LOCK,
    SQL_ASK_PATH,         /* whether with pg_catalog: the schemas of the search path */
    SQL_ASK_COMMENT,      /* an OID [, a column's number] */
    SQL_ASK_PID,          /* nothing: the number by which the session's client cancels */
    SQL_ASK_START_TIME,   /* nothing: when the session's node started */
    SQL_ASK_TEMP_SCHEMA,  /* nothing: the OID of the session's temporary schema, or 0 */
    SQL_ASK_BLOCKERS,     /* a pid: the pids of those whose locks it waits for */
    SQL_ASK_TO_SLEEP,     /* seconds */
    SQL_ASK_TO_NOTIFY,    /* a channel and a payload, which may be NULL */
    SQL_ASK_CHANNEL,      /* a number, from 1: that channel among those it listens on */
    SQL_ASK_TO_CANCEL,    /* a pid: whether there is such a session */
    SQL_ASK_TO_TERMINATE, /* the same [, milliseconds to wait for its end] */
    SQL_ASK_TO_RESET,     /* nothing: empties pg_stat_statements */
    SQL_ASK_TO_SEED,      /* a number from -1 to 1, for setseed */
    SQL_ASK_RANDOM,       /* nothing: the next number after setseed; NULL without a seed */
    /* The OID of a relation: an estimate of its bytes, old versions of rows included. */
    SQL_ASK_OWN_SIZE,
    SQL_ASK_INDEXES_SIZE,
    SQL_ASK_TOTAL_SIZE,
    SQL_ASK_DATABASE_SIZE, /* the name or the OID of a database */
    SQL_QUESTIONS
};

/* Of advisory locks; 0: an exclusive one, for the session, however long it takes. */
enum sql_lock_wish {
    SQL_LOCK_SHARED = 1 << 0,
    SQL_LOCK_TRY = 1 << 1,         /* without waiting */
    SQL_LOCK_TRANSACTION = 1 << 2, /* until the transaction ends */
    SQL_LOCK_RELEASE = 1 << 3      /* without a key: all of the session's */
};

struct sql_objects {
    void *context;
    /* `out` has its type. Texts live in `arena`. */
    enum status (*answer)(void *context, enum sql_question question, const struct sql_datum *args,
                          uint32_t arg_count, struct arena *arena, struct sql_datum *out,
                          struct sql_error *error);
    /* NOT_FOUND leaves `error` alone. The result lives as long as the statement's plan. */
    enum status (*find_enum)(void *context, struct sql_enum_key key, const struct sql_enum **out,
                             struct sql_error *error);
    /* The descriptor of a stored function, as find_enum. `key`: see sql_routine_key. */
    enum status (*find_routine)(void *context, const char *schema, const char *key,
                                const struct sql_object **out, struct sql_error *error);
    /* Calls `run` on a worker thread with a copy of `data`, waits, and copies it back. */
    enum status (*offload)(void *context, void (*run)(void *data), void *data, size_t size_bytes,
                           struct sql_error *error);
    /* Any descriptor, as find_enum. */
    enum status (*find_by_id)(void *context, uint64_t id, const struct sql_object **out,
                              struct sql_error *error);
    const struct sql_overload_ops *overloads; /* NULL: the node has no stored functions */
};

/* 0A000 if `objects` is NULL. */
enum status sql_object_ask(const struct sql_objects *objects, enum sql_question question,
                           const struct sql_datum *args, uint32_t arg_count, struct arena *arena,
                           struct sql_datum *out, struct sql_error *error) MUST_CHECK;

#endif
