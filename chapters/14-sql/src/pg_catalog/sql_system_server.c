/* sql_system_server.c - schemas and comments; and tables of what we have none of,
 * which clients read all the same. */
#include "mem.h"
#include "sql_collator.h"
#include "sql_index_method.h"
#include "sql_system_internal.h"

static void list_access_methods(struct system_rows *rows) {
    ROW(rows, number(OID_HEAP), text("heap"), text("t"));
    for (size_t i = 0; i < SQL_INDEX_METHODS; i++)
        ROW(rows, number(sql_index_methods[i].oid), text(sql_index_methods[i].name), text("i"));
}

enum { ANY_ENCODING = -1, UTF8 = 6 };

static void add_linguistic_collation(void *arg, enum sql_collation collation) {
    struct system_rows *rows = arg;
    struct sql_collation_name name = sql_collation_name(collation);
    struct sql_collation_name locale = sql_collation_locale(collation);
    bool is_icu = sql_collation_is_icu(collation);
    struct sql_datum libc = text(is_icu ? NULL : locale.text);
    ROW(rows, number(collation), text(name.text), text(is_icu ? "i" : "c"),
        number(is_icu ? ANY_ENCODING : UTF8), libc, libc, text(is_icu ? locale.text : NULL));
}

static void list_collations(struct system_rows *rows) {
    ROW(rows, number(SQL_COLLATION_DEFAULT), text("default"), text("d"), number(ANY_ENCODING),
        text(NULL), text(NULL), text(NULL));
    ROW(rows, number(SQL_COLLATION_C), text("C"), text("c"), number(ANY_ENCODING), text("C"),
        text("C"), text(NULL));
    ROW(rows, number(SQL_COLLATION_POSIX), text("POSIX"), text("c"), number(ANY_ENCODING),
        text("POSIX"), text("POSIX"), text(NULL));
    ROW(rows, number(SQL_COLLATION_UCS_BASIC), text("ucs_basic"), text("c"), number(UTF8),
        text("C"), text("C"), text(NULL));
    if (rows->system->has_locales) sql_collator_list(add_linguistic_collation, rows);
}

static void list_languages(struct system_rows *rows) {
    ROW(rows, number(12), text("internal"), truth(false), truth(false));
    ROW(rows, number(13), text("c"), truth(false), truth(false));
    ROW(rows, number(14), text("sql"), truth(false), truth(true));
    ROW(rows, number(13599), text("plpgsql"), truth(true), truth(true));
}

static void list_tablespaces(struct system_rows *rows) {
    ROW(rows, number(1663), text("pg_default"));
    ROW(rows, number(1664), text("pg_global"));
}

const char *system_comment(const struct sql_system *system, uint32_t oid, uint32_t column_id,
                           bool of_constraint) {
    const struct system_relation *relation = system_find_relation(system, oid);
    const struct system_constraint *constraint = system_find_constraint(system, oid);
    if (constraint && (of_constraint || !relation))
        return constraint->index   ? constraint->index->constraint_comment
               : constraint->check ? constraint->check->comment
                                   : constraint->key->comment;
    if (oid == OID_PUBLIC) return "standard public schema";
    for (size_t i = 0; relation == NULL && i < system->stored.count; i++)
        if (sql_table_oid(system->stored.items[i]->id) == oid)
            return system->stored.items[i]->comment;
    if (relation == NULL || of_constraint) return NULL;
    if (column_id == 0)
        return relation->index ? relation->index->comment : relation->table->object.comment;
    const struct sql_table_column *column = sql_table_public_column(relation->table, column_id);
    return column == NULL || relation->index ? NULL : column->comment;
}

static void add_description(struct system_rows *rows, uint32_t class, uint32_t oid,
                            uint32_t column_id) {
    const char *comment = system_comment(rows->system, oid, column_id, class == OID_PG_CONSTRAINT);
    if (comment != NULL) ROW(rows, number(oid), number(class), number(column_id), text(comment));
}

static void list_descriptions(struct system_rows *rows) {
    const struct sql_system *system = rows->system;
    add_description(rows, OID_PG_NAMESPACE, OID_PUBLIC, 0);
    for (size_t i = 0; i < system->stored.count; i++) {
        const struct sql_object *object = system->stored.items[i];
        if (object->comment && !sql_is_relation(object))
            add_description(rows, sql_kind(object->kind)->class_oid, sql_table_oid(object->id), 0);
    }
    for (size_t i = 0; i < system->constraint_count; i++)
        add_description(rows, OID_PG_CONSTRAINT, system->constraints[i].oid, 0);
    for (size_t i = 0; i < system->relation_count; i++) {
        for (uint32_t id = 0; id <= system->relations[i].table->next_column_id; id++)
            add_description(rows, OID_PG_CLASS, system->relations[i].oid, id);
    }
}

static const struct system_table tables[] = {
    {2615, "pg_namespace", "oid oid, nspname name, nspowner oid, nspacl _aclitem",
     system_list_schemas},
    {2601, "pg_am", "oid oid, amname name, amhandler regproc=0, amtype char", list_access_methods},
    {3456, "pg_collation",
     "oid oid, collname name, collnamespace oid=11, collowner=10, collprovider char, "
     "collisdeterministic bool=t, collencoding int4, collcollate text, collctype, "
     "colliculocale, collversion=NULL",
     list_collations},
    {2612, "pg_language",
     "oid oid, lanname name, lanowner oid=10, lanispl bool, lanpltrusted, "
     "lanplcallfoid oid=0, laninline=0, lanvalidator=0, lanacl _aclitem=NULL",
     list_languages},
    {1213, "pg_tablespace",
     "oid oid, spcname name, spcowner oid=10, spcacl _aclitem=NULL, "
     "spcoptions _text=NULL",
     list_tablespaces},
    {2609, "pg_description", "objoid oid, classoid, objsubid int4, description text",
     list_descriptions},
    {2600, "pg_aggregate",
     "aggfnoid regproc, aggkind char=n, aggnumdirectargs int2=0, aggtransfn regproc, aggfinalfn, "
     "aggcombinefn=0, aggserialfn=0, aggdeserialfn=0, aggmtransfn=0, aggminvtransfn=0, "
     "aggmfinalfn=0, aggfinalextra bool=f, aggmfinalextra=f, aggfinalmodify char=r, "
     "aggmfinalmodify=r, aggsortop oid=0, aggtranstype, aggtransspace int4=0, aggmtranstype oid=0, "
     "aggmtransspace int4=0, agginitval text, aggminitval=NULL",
     system_list_nothing},
    /* Always empty. */
    {2602, "pg_amop",
     "oid oid, amopfamily, amoplefttype, amoprighttype, amopstrategy int2, amoppurpose char, "
     "amopopr oid, amopmethod, amopsortfamily",
     NULL},
    {2607, "pg_conversion",
     "oid oid, conname name, connamespace oid, conowner, conforencoding int4, contoencoding, "
     "conproc regproc, condefault bool",
     NULL},
    {3466, "pg_event_trigger",
     "oid oid, evtname name, evtevent, evtowner oid, evtfoid, evtenabled char, "
     "evttags _text",
     NULL},
    {2328, "pg_foreign_data_wrapper",
     "oid oid, fdwname name, fdwowner oid, fdwhandler, fdwvalidator, fdwacl _aclitem, "
     "fdwoptions _text",
     NULL},
    {1417, "pg_foreign_server",
     "oid oid, srvname name, srvowner oid, srvfdw, srvtype text, srvversion, srvacl _aclitem, "
     "srvoptions _text",
     NULL},
    {3118, "pg_foreign_table", "ftrelid oid, ftserver, ftoptions _text", NULL},
    {2611, "pg_inherits", "inhrelid oid, inhparent, inhseqno int4, inhdetachpending bool", NULL},
    {3394, "pg_init_privs",
     "objoid oid, classoid, objsubid int4, privtype char, initprivs _aclitem", NULL},
    {2995, "pg_largeobject_metadata", "oid oid, lomowner, lomacl _aclitem", NULL},
    {6243, "pg_parameter_acl", "oid oid, parname text, paracl _aclitem", NULL},
    {3350, "pg_partitioned_table",
     "partrelid oid, partstrat char, partnatts int2, partdefid oid, partattrs int2vector, "
     "partclass oidvector, partcollation, partexprs pg_node_tree",
     NULL},
    {3256, "pg_policy",
     "oid oid, polname name, polrelid oid, polcmd char, polpermissive bool, polroles _oid, "
     "polqual pg_node_tree, polwithcheck",
     NULL},
    {6104, "pg_publication",
     "oid oid, pubname name, pubowner oid, puballtables bool, pubinsert, pubupdate, pubdelete, "
     "pubtruncate, pubviaroot",
     NULL},
    {6237, "pg_publication_namespace", "oid oid, pnpubid, pnnspid", NULL},
    {6106, "pg_publication_rel",
     "oid oid, prpubid, prrelid, prqual pg_node_tree, prattrs int2vector", NULL},
    {12068, "pg_publication_tables",
     "pubname name, schemaname, tablename, attnames _name, rowfilter text", NULL},
    {3541, "pg_range",
     "rngtypid oid, rngsubtype, rngmultitypid, rngcollation, rngsubopc, rngcanonical regproc, "
     "rngsubdiff",
     NULL},
    {3596, "pg_seclabel", "objoid oid, classoid, objsubid int4, provider text, label", NULL},
    {2396, "pg_shdescription", "objoid oid, classoid, description text", NULL},
    {3592, "pg_shseclabel", "objoid oid, classoid, provider text, label", NULL},
    {3381, "pg_statistic_ext",
     "oid oid, stxrelid, stxname name, stxnamespace oid, stxowner, stxstattarget int4, "
     "stxkeys int2vector, stxkind _char, stxexprs pg_node_tree",
     NULL},
    {6100, "pg_subscription",
     "oid oid, subdbid, subskiplsn text, subname name, subowner oid, subenabled bool, "
     "subbinary, substream, subtwophasestate char, subdisableonerr bool, subconninfo text, "
     "subslotname name, subsynccommit text, subpublications _text",
     NULL},
    {3576, "pg_transform", "oid oid, trftype, trflang, trffromsql regproc, trftosql", NULL},
    {2620, "pg_trigger",
     "oid oid, tgrelid, tgparentid=0, tgname name, tgfoid oid, tgtype int2, tgenabled char, "
     "tgisinternal bool=f, tgconstrrelid oid=0, tgconstrindid=0, tgconstraint=0, "
     "tgdeferrable bool=f, tginitdeferred=f, tgnargs int2, tgattr int2vector, tgargs bytea, "
     "tgqual pg_node_tree, tgoldtable name=NULL, tgnewtable=NULL",
     system_list_nothing},
    {3602, "pg_ts_config",
     "oid oid, cfgname name, cfgnamespace oid=11, cfgowner=10, cfgparser=3722",
     system_list_nothing},
    {3600, "pg_ts_dict",
     "oid oid, dictname name, dictnamespace oid, dictowner, dicttemplate, "
     "dictinitoption text",
     NULL},
    {3601, "pg_ts_parser",
     "oid oid, prsname name, prsnamespace oid, prsstart regproc, prstoken, prsend, prsheadline, "
     "prslextype",
     NULL},
    {3764, "pg_ts_template",
     "oid oid, tmplname name, tmplnamespace oid, tmplinit regproc, tmpllexize", NULL},
    {12138, "pg_user_mappings",
     "umid oid, srvid, srvname name, umuser oid, usename name, umoptions _text", NULL},
    {1418, "pg_user_mapping", "oid oid, umuser, umserver, umoptions _text", NULL},
    {2603, "pg_amproc",
     "oid oid, amprocfamily, amproclefttype, amprocrighttype, amprocnum int2, "
     "amproc regproc",
     NULL},
    {12099, "pg_seclabels",
     "objoid oid, classoid, objsubid int4, objtype text, objnamespace oid, objname text, "
     "provider, label",
     NULL},
};

const struct system_schema system_server = {"pg_catalog", tables, ARRAY_LEN(tables)};
