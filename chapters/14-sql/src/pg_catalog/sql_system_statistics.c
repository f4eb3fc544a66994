/* sql_system_statistics.c - the statistics views about databases and the server.
 *
 * A counter that Cairn does not keep is NULL. Only the processes that Cairn does not have, the
 * background writer and the archiver, report that they have done nothing. */
#include "mem.h"
#include "sql_counters.h"
#include "sql_database.h"
#include "sql_system_globals.h"

static void list_databases(struct system_rows *rows) {
    struct sql_context *context = rows->system->context;
    Cairn__SessionList list;
    rows->status = context->upcalls->activity.list(context, false, true, &rows->system->arena,
                                                   &list, rows->error);
    if (rows->status == STATUS_OK) rows->status = system_read_globals(context, rows->error);
    const struct sql_globals *globals = context->identity.globals;
    for (size_t i = 0; rows->status == STATUS_OK && i < globals->database_count; i++) {
        const DatabaseDescriptor *database = globals->databases[i];
        if (database->dropped) continue;
        struct sql_counts counts = *sql_counters_of(context->server, database->id);
        int64_t sessions = 0;
        for (size_t s = 0; s < list.n_sessions; s++)
            sessions += list.sessions[s]->database_id == database->id;
        ROW(rows, number(sql_database_oid(database->id)),
            text(sql_database_name(context, database)), number(sessions), number(counts.commits),
            number(counts.rollbacks), number(counts.deadlocks),
            number(context->server->started_us));
    }
}

static void list_start(struct system_rows *rows) {
    ROW(rows, number(rows->system->context->server->started_us));
}

static const struct system_table tables[] = {
    {12266, "pg_stat_database",
     "datid oid, datname name, numbackends int4, xact_commit int8, xact_rollback, blks_read=NULL, "
     "blks_hit=NULL, tup_returned=NULL, tup_fetched=NULL, tup_inserted=NULL, tup_updated=NULL, "
     "tup_deleted=NULL, conflicts=NULL, temp_files=NULL, temp_bytes=NULL, deadlocks, "
     "checksum_failures=NULL, checksum_last_failure timestamptz=NULL, blk_read_time float8=NULL, "
     "blk_write_time=NULL, session_time=NULL, active_time=NULL, idle_in_transaction_time=NULL, "
     "sessions int8=NULL, sessions_abandoned=NULL, sessions_fatal=NULL, sessions_killed=NULL, "
     "stats_reset timestamptz",
     list_databases},
    {12271, "pg_stat_database_conflicts",
     "SELECT oid AS datid, datname, i AS confl_tablespace, i AS confl_lock, i AS confl_snapshot, "
     "i AS confl_bufferpin, i AS confl_deadlock FROM pg_database, (VALUES (NULL::int8)) unknown "
     "(i)",
     NULL},
    {12285, "pg_stat_archiver",
     "archived_count int8=0, last_archived_wal text=NULL, last_archived_time timestamptz=NULL, "
     "failed_count int8=0, last_failed_wal text=NULL, last_failed_time timestamptz=NULL, "
     "stats_reset",
     list_start},
    {12289, "pg_stat_bgwriter",
     "checkpoints_timed int8=0, checkpoints_req=0, checkpoint_write_time float8=0, "
     "checkpoint_sync_time=0, buffers_checkpoint int8=0, buffers_clean=0, maxwritten_clean=0, "
     "buffers_backend=0, buffers_backend_fsync=0, buffers_alloc=0, stats_reset timestamptz",
     list_start},
    {12227, "pg_stat_replication",
     "pid int4, usesysid oid, usename name, application_name text, client_addr inet, "
     "client_hostname text, client_port int4, backend_start timestamptz, backend_xmin xid, "
     "state text, sent_lsn pg_lsn, write_lsn, flush_lsn, replay_lsn, write_lag interval, "
     "flush_lag, replay_lag, sync_priority int4, sync_state text, reply_time timestamptz",
     NULL},
    {12257, "pg_replication_slots",
     "slot_name name, plugin, slot_type text, datoid oid, database name, temporary bool, active, "
     "active_pid int4, xmin xid, catalog_xmin, restart_lsn pg_lsn, confirmed_flush_lsn, "
     "wal_status text, safe_wal_size int8, two_phase bool",
     NULL},
};

const struct system_schema system_statistics = {"pg_catalog", tables, ARRAY_LEN(tables)};
