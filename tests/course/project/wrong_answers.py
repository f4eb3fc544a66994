"""Wrong answers to the walkthrough's exercises, by step. Each breaks a rule of its stage's page or of PROTOCOL.md, and
must fail a test of the step under which it is listed: its own, or a later one that its exercise names.
They edit the program as of that step; variants.py describes an edit.
"""
from typing import NamedTuple

from project.project_mistakes import Edit


class WrongAnswer(NamedTuple):
    mistake: str
    test: str
    edits: list[Edit]


def wrong(mistake, test, file, old, new):
    return WrongAnswer(mistake, test, [(file, old, new)])


WRONG_ANSWERS = {
    "1.2": [
        wrong("takes a key of any length", "malformed", "command.c", "fits(out->key, PROJECT_KEY_MAX)",
              "fits(out->key, SIZE_MAX)"),
        wrong("takes a value of any length", "malformed", "command.c", "fits(out->value, PROJECT_VALUE_MAX)",
              "fits(out->value, SIZE_MAX)"),
        wrong("refuses the longest key", "malformed", "command.c", "fits(out->key, PROJECT_KEY_MAX)",
              "fits(out->key, PROJECT_KEY_MAX - 1)"),
        wrong("refuses the longest value", "malformed", "command.c", "fits(out->value, PROJECT_VALUE_MAX)",
              "fits(out->value, PROJECT_VALUE_MAX - 1)"),
        wrong("ignores a word after the key", "malformed", "command.c", "return rest ?",
              "return rest && out->kind == COMMAND_PUT ?"),
        wrong("compares only the start of the verb", "malformed", "command.c", 'text_equal(verb, "GET")',
              'strncmp(verb, "GET", 3) == 0')],
    "1.3": [
        wrong("finds only exact matches", "commands", "map.c", "return low;",
              "return low < map->count && text_equal(map->entries[low].key, key) ? low : map->count;"),
        wrong("never looks at the last entry", "commands", "map.c", "high = map->count;",
              "high = map->count - (map->count > 2);"),
        wrong("skips an entry", "commands", "map.c", "high = middle;", "high = middle - (middle > low + 1);"),
        wrong("keeps the caller's key", "commands", "map.c", ".key = mem_strdup(key)", ".key = (char *)key"),
        wrong("adds a second entry for a key", "commands", "map.c", "if (!has_key_at(map, at, key)) {", "{")],
    "1.4": [
        wrong("does not sync", "restart", "wal.c", "status == STATUS_OK ? file_sync(wal->file, error) : status",
              "status"),
        wrong("leaves the length out of the offset", "restart", "wal.c", "wal->size_bytes += record.len;",
              "wal->size_bytes += payload.len;"),
        wrong("replays only the first record", "restart", "wal.c",
              "rest = slice_from(rest, HEADER_BYTES + payload.len);", "break;")],
    "1.5": [
        wrong("does not compare the checksum", "power-cuts", "wal.c", "&& checksum == checksum64(*payload, 0)", ""),
        wrong("replays without moving the offset", "power-cuts", "wal.c",
              "wal->size_bytes += HEADER_BYTES + payload.len;", "")],
    "2.1": [
        wrong("lets the sum wrap", "add", "machine.c", "ckd_add(&sum, sum, command->amount)",
              "ckd_add(&sum, sum, command->amount) && false"),
        wrong("lets a negative sum wrap", "add", "machine.c", "ckd_add(&sum, sum, command->amount)",
              "ckd_add(&sum, sum, command->amount) && command->amount > 0"),
        wrong("adds to a value that only begins with digits", "add", "machine.c", "!text_to_integer(value, &sum)",
              '__builtin_sscanf(value, "%" SCNd64, &sum) != 1')],
    "2.2": [
        wrong("executes a stale request", "retries", "dedup.c", "command->sequence > latest",
              "command->sequence != latest"),
        wrong("refuses a gap", "retries", "dedup.c", "command->sequence > latest", "command->sequence == latest + 1")],
    "3.1": [
        wrong("handles one frame in a call", "greetings", "transport.c", "while (stream_input", "if (stream_input"),
        wrong("consumes only the header", "greetings", "transport.c", "stream, HEADER_BYTES + len)",
              "stream, HEADER_BYTES)"),
        wrong("consumes all input", "greetings", "transport.c", "stream, HEADER_BYTES + len)",
              "stream, stream_input(stream).len)"),
        wrong("passes the channel as the sender", "greetings", "transport.c", ".arg, from, &message",
              ".arg, channel, &message")],
    "3.2": [
        wrong("leads without a majority", "election", "raft.c", "|| !is_majority(raft, votes)", ""),
        wrong("wins again with a late vote", "election", "raft.c", "raft->role != RAFT_CANDIDATE ||", ""),
        wrong("does not count its own vote", "cut-links", "raft.c", "unsigned votes = 1;", "unsigned votes = 0;"),
        wrong("keeps the votes of an earlier election", "cut-links", "raft.c", "raft->peers[i].granted_vote = false;",
              ""),
        wrong("does not vote for itself", "election", "raft.c", "raft->log.term + 1, raft->node->config->id",
              "raft->log.term + 1, 0"),
        wrong("never repeats an election", "cut-links", "raft.c", "raft->node->config->id); reset_timer(raft);",
              "raft->node->config->id);"),
        wrong("votes twice", "cut-links", "raft.c",
              "if (raft->log.voted_for != 0 && raft->log.voted_for != candidate->id) return;", ""),
        wrong("does not record its vote", "election", "raft.c",
              "set_term_and_vote(raft, raft->log.term, candidate->id);", ""),
        wrong("never steps down", "cut-links", "raft.c", "if (raft->role != RAFT_FOLLOWER) become_follower(raft);",
              "")],
    "3.3": [
        wrong("does not send the commit index", "first-commit", "raft.c", "put_varint(&message, raft->commit_index);",
              "put_varint(&message, 0);"),
        wrong("commits without a majority", "first-commit", "raft.c", "if (is_majority(raft, replicas))", ""),
        wrong("proposes an entry of another term", "first-commit", "raft.c", "{raft->log.term, request_id",
              "{raft->log.term + 1, request_id"),
        wrong("acknowledges only the preceding entry", "first-commit", "raft.c", "APPEND_ACCEPTED, index)",
              "APPEND_ACCEPTED, 0)"),
        wrong("answers every reply with an append", "first-commit", "raft.c",
              "if (peer->next_index <= raft_log_last(&raft->log)) replicate", "replicate"),
        wrong("does not count the leader's copy", "first-commit", "raft.c", "replicas = 1;", "replicas = 0;"),
        wrong("lets no append postpone its election", "first-commit", "raft.c",
              "struct reader *in) { become_follower(raft);", "struct reader *in) {"),
        wrong("does not note what a peer has", "first-commit", "raft.c", "peer->match_index = index;", "")],
    "3.4": [
        wrong("proposes on a follower", "agreement", "raft.c", "if (raft->role != RAFT_LEADER) return false;", ""),
        wrong("waits for another ID than it proposed", "agreement", "store.c", "raft_propose(&store->raft, id,",
              "raft_propose(&store->raft, 0,"),
        wrong("applies entries before they are committed", "agreement", "store.c", "< store->raft.commit_index",
              "< raft_log_last(log)"),
        wrong("applies only the last of several entries", "agreement", "store.c", "++store->applied_index",
              "store->applied_index = store->raft.commit_index")],
    "3.5": [
        wrong("does not go back after a rejection", "partitions", "raft.c",
              "peer->next_index = min(peer->next_index, index + 1);", ""),
        wrong("does not wait for a whole frame", "raft-swarm", "transport.c", "if (in.len < len) return;", ""),
        wrong("commits whatever it has stored", "raft-swarm", "raft.c", "min(leader_commit, index)", "index"),
        wrong("handles replies as a follower", "flapping", "raft.c",
              "if (raft->role != RAFT_LEADER) return; if (!accepted)", "if (!accepted)"),
        wrong("cuts its log at a late message", "late-appends", "raft.c",
              "if (raft_log_matches(&raft->log, index, entry.term)) continue;", ""),
        wrong("votes for the longer log", "flapping", "raft.c",
              "last.term < own_term || (last.term == own_term && last.index < own_index)", "last.index < own_index"),
        wrong("compares only the last terms", "partitions", "raft.c",
              "|| (last.term == own_term && last.index < own_index)", ""),
        wrong("checks the term of the last entry instead", "raft-swarm", "raft.c",
              "raft_log_term(&raft->log, index) != raft->log.term",
              "raft_log_term(&raft->log, raft_log_last(&raft->log)) != raft->log.term")],
    "4.1": [
        wrong("does not recover the vote", "votes", "raft_disk.c", "log->voted_for = (unsigned)get_varint(&in);",
              "get_varint(&in);"),
        wrong("recovers every entry at the end of the log", "restarts", "raft_disk.c", "raft_log_put(log, index,",
              "raft_log_put(log, raft_log_last(log) + 1,"),
        wrong("does not save the vote", "votes", "raft.c",
              "raft_disk_save(&raft->disk, raft_log_last(&raft->log) + 1);", ""),
        wrong("does not save the leader's entry", "restarts", "raft.c", "raft_disk_save(&raft->disk, index);", ""),
        wrong("saves only the last entry of a batch", "restarts", "raft.c", "if (first_new == 0) first_new = index;",
              "first_new = index;")],
    "4.2": [
        wrong("does not keep the snapshot", "compaction", "raft_log.c", "buf_append_slice(&log->snapshot, snapshot);",
              ""),
        wrong("compacts only in memory", "compaction", "store.c", "raft_disk_compact(&store->raft.disk,",
              "raft_log_compact(&store->raft.log,"),
        wrong("keeps the old offset", "compaction", "wal.c", "wal->size_bytes = 0;", ""),
        wrong("does not sync the directory", "compaction-cuts", "wal.c",
              "return env_dir_sync(wal->env, wal->dir, error);", "return STATUS_OK;"),
        wrong("renames the file before it is written", "compaction-cuts", "wal.c",
              "TRY(write_record(wal, payload, error)); TRY(env_file_rename(wal->env, temporary, wal->path, error));",
              "TRY(env_file_rename(wal->env, temporary, wal->path, error)); TRY(write_record(wal, payload, error));"),
        wrong("fails on a temporary file that is left over", "compaction-cuts", "wal.c", "temporary, FILE_READ_WRITE",
              "temporary, FILE_CREATE")],
    "4.3": [
        wrong("drops the entries behind its own snapshot", "snapshots", "raft_log.c",
              "raft_log_matches(log, index, term) ? index - log->base_index : log->count", "log->count"),
        wrong("labels a snapshot with the last index", "snapshots", "store.c", "store->applied_index, term,",
              "raft_log_last(&store->raft.log), term,"),
        wrong("installs a stale snapshot", "restart-swarm", "raft.c", "if (last.index <= raft->commit_index) return;",
              ""),
        wrong("drops its log for a stale snapshot", "late-snapshots", "raft.c",
              "if (last.index <= raft->commit_index) return;",
              "if (last.index <= raft->log.base_index) return; raft->log.count = 0;")],
    "5.1": [
        wrong("replies without the call's ID", "routing", "router.c", "call->id, reply", "0, reply"),
        wrong("sends another ID than it waits for", "routing", "router.c", "CHANNEL_REQUEST, id, command",
              "CHANNEL_REQUEST, waiters_new_id(node->waiters), command"),
        wrong("always asks the same member", "routing", "router.c", "= (member + 1) % size;", "= member;")],
    "5.2": [
        wrong("gives every key to one group", "group-loss", "router.c", "checksum64(slice_of_string(key), 0)", "0"),
        wrong("seeds the hash with the node", "group-loss", "router.c", "slice_of_string(key), 0",
              "slice_of_string(key), router->node->config->id")],
    "5.3": [
        wrong("repeats an ADD", "forwarding", "router.c", '!text_after(command, "ADD ")', "true"),
        wrong("repeats a PUT", "forwarding", "router.c", '!text_after(command, "PUT ")', "true"),
        wrong("repeats a DEL", "forwarding", "router.c", '!text_after(command, "DEL ")', "true")],
    "6.1": [
        wrong("misses its own deletion", "begin-commit", "txn.c", "if (written)", "if (written && *written)")],
    "6.2": [
        wrong("ignores a tombstone", "snapshot-reads", "mvcc.c", "previous = entry->key;",
              "if (*entry->value) previous = entry->key;"),
        wrong("reads the newest version", "snapshot-reads", "mvcc.c", "timestamp_of(entry->key) > timestamp ||", ""),
        wrong("sees a later deletion", "snapshot-reads", "mvcc.c", "timestamp_of(entry->key) > timestamp ||",
              "(*entry->value && timestamp_of(entry->key) > timestamp) ||")],
    "6.3": [
        wrong("looks only at a transaction's first intent", "serializable", "participant.c",
              "for (struct intent held; next_intent(arena, &intents, &held);)",
              "struct intent held; if (next_intent(arena, &intents, &held))"),
        wrong("installs writes at the start timestamp", "serializable", "participant.c", "intent.key, timestamp,",
              "intent.key, parse_timestamp(txn),"),
        wrong("does not prepare a shard that it has only read", "write-skew", "txn.c", "if (*intents)",
              "if (strstr(intents, \"\\nW\") || *intents == 'W')"),
        wrong("draws the timestamp before it locks", "serializable", "txn.c",
              'prepare_all(txn); const char *decision = call(txn, ORACLE_SHARD, "TIMESTAMP");',
              'const char *decision = call(txn, ORACLE_SHARD, "TIMESTAMP"); prepare_all(txn);'),
        wrong("validates only the writes", "serializable", "participant.c", "if (mvcc_changed_since(",
              "if (intent.value && mvcc_changed_since("),
        wrong("overlooks the locks of later transactions", "write-skew", "participant.c", "intent, INT64_MAX",
              "intent, parse_timestamp(txn)")],
    "6.4": [
        wrong("lets a later decision overwrite the first", "coordinator-dies", "oracle.c",
              "if (!map_get(&oracle->decisions, txn))", ""),
        wrong("aborts whatever was decided", "coordinator-dies", "txn.c", "shard, holder, decision)",
              'shard, holder, "abort")'),
        wrong("takes silence for an abort", "outcome-unknown", "txn.c",
              "if (is_unavailable(decision)) return decision; finish(",
              'if (is_unavailable(decision)) decision = "abort"; finish(')],
    "6.5": [
        wrong("lets no read advance the clock", "mixed-writes", "participant.c",
              "advance_clock(participant, snapshot);", ""),
        wrong("lets no commit advance the clock", "mixed-writes", "participant.c",
              "advance_clock(participant, timestamp);", ""),
        wrong("forgets the clock in a snapshot", "mixed-restarts", "participant.c",
              "participant->clock = (int64_t)get_varint(in);", "(void)get_varint(in);")],
    "7.1": [
        wrong("keeps a word's case", "create-table", "lexer.c", "(char)tolower((unsigned char)text[i])", "text[i]"),
        wrong("replaces a table that exists", "create-table", "table.c", "if (*txn_get(txn, key))", "if (false)"),
        wrong("accepts any type", "create-table", "parser.c", 'fail(parser, "INT or TEXT");', "parse_name(parser);"),
        wrong("refuses 16 columns", "create-table", "parser.c", "table->column_count < COLUMNS_MAX &&",
              "table->column_count < COLUMNS_MAX - 1 &&")],
    "7.2": [
        wrong("scans only the first shard", "rows", "txn.c",
              "shard < router_shard_count(txn->node->router); shard++) { char *lines",
              "shard < 1; shard++) { char *lines"),
        wrong("misses a duplicate within the statement", "rows", "executor.c", "map_get(&query->writes, key) ||", ""),
        wrong("accepts too few values", "rows", "executor.c", "values->count != table->column_count",
              "values->count > table->column_count"),
        wrong("ignores a value too many", "rows", "executor.c", "const struct scope no_tables = {0};",
              "const struct scope no_tables = {0}; struct expr_list cut = *values; values = &cut;"
              "if (cut.count > table->column_count) cut.count = table->column_count;")],
    "7.3": [
        wrong("takes every column for an integer", "expressions", "expr.c", "expr->type = table->columns[i].type;",
              "expr->type = TYPE_INT;"),
        wrong("subtracts the wrong way round", "expressions", "expr.c", "ckd_sub(&out->integer, a.integer, b.integer",
              "ckd_sub(&out->integer, b.integer, a.integer"),
        wrong("groups from the right", "expressions", "parser.c", "op->precedence + 1", "op->precedence"),
        wrong("ignores precedence", "expressions", "parser.c", "parse_binary(parser, op->precedence + 1)",
              "parse_operand(parser)")],
    "7.4": [
        wrong("reads <= as two symbols", "random-queries", "lexer.c", 'text_after(start, "<=") ||', ""),
        wrong("accepts an ambiguous column", "errors", "expr.c", "if (matches == 1)", "if (matches >= 1)"),
        wrong("ignores an overflow", "errors", "expr.c", "return overflow ?", "return false ?"),
        wrong("updates the row in place", "random-queries", "executor.c",
              "arena_dup(query->arena, query->scope.rows[0], table->column_count * sizeof(*row))",
              "(struct value *)query->scope.rows[0]"),
        wrong("ignores an error in the condition", "errors", "executor.c",
              "TRY(expr_eval(query->statement.where, &query->scope, &matches, &query->error));",
              "(void)!expr_eval(query->statement.where, &query->scope, &matches, &query->error);"),
        wrong("skips the last row", "statements", "executor.c", "i < inputs[source].count;",
              "i + (source > 0) < inputs[source].count;")],
    "7.5": [
        wrong("scans without its own writes", "in-transactions", "txn.c",
              "if (!text_after(write->key, prefix)) continue;", "continue;")],
    "9.1": [
        wrong("waits for a message of any length", "pg-framing", "server.c", "|| len > 4 + PROJECT_LINE_MAX + 1", ""),
        wrong("consumes all input", "pg-framing", "server.c", "stream_consume(connection->stream, message->len);",
              "stream_consume(connection->stream, stream_input(connection->stream).len);")],
    "9.2": [
        wrong("counts a value's length in itself", "pg-rows", "pg_wire.c", "(uint32_t)strlen(text)",
              "(uint32_t)strlen(text) + 4")],
    "9.3": [
        wrong("calls a duplicate key a duplicate table", "pg-errors", "executor.c", "23505", "42P07")],
    "9.4": [
        wrong("tags a failed transaction COMMIT", "pg-transactions", "pg_session.c", "wants_commit && !pg->failed",
              "wants_commit"),
        wrong("stays in the failed state", "pg-transactions", "pg_session.c", "pg->failed = false;", "")],
}
