"""Typical mistakes, as edits of the labs' second solutions: what each is, its lab, the text that it replaces and the
replacement, the group that must fail, and what the grader must say. White space in the replaced text matches any."""
from typing import NamedTuple


class Mistake(NamedTuple):
    name: str
    lab: str
    old: str
    new: str
    group: int
    says: str


MISTAKES = [Mistake(*fields) for fields in [
    ("leaks nodes", "01", "mem_free(node);", "", 1, r"never freed.*src/memtable.c:\d+"),
    ("loops forever", "01", "at = at->child[side]; } gap.after", "} gap.after", 1, r"does not end.*src/memtable.c:\d+"),
    ("scans its end key", "01", "end.len > 0 ? BEFORE_KEY", "end.len > 0 ? AFTER_KEY", 2, "expected nothing"),
    ("checks the limit too late", "01", "table->bytes + node_bytes(key, value) >", "table->bytes >", 3, "at most"),
    ("reclaims one too many", "01", "freed_count < oldest_mark", "freed_count <= oldest_mark", 4, "after it was freed"),
    ("publishes too early", "01", "atomic_store(&node->next, next); atomic_store(link, node);",
     "atomic_store(link, node); atomic_store(&node->next, next);",
     4, r"a reader runs in the middle.*switch after.*src/memtable.c:\d+"),
    ("reads a link twice", "01", "return gap;", "if (gap.before) gap.after = gap.before->next; return gap;",
     4, "in the middle of a reader"),
    ("never rotates", "01", "prng_u64(&table->prng)", "0", 5, "over the limit"),
    ("truncates long keys", "01", "slice_of(bytes, key.len)", "slice_of(bytes, (uint16_t)key.len)", 1, "70000 bytes"),
    ("truncates marks", "01", "return table->retired_count;", "return (uint16_t)table->retired_count;",
     4, "only two entries"),
    ("shares a search between readers", "01", "it->node = find_gap(it->table, BEFORE_KEY, key).before;",
     """static link_t found;
        atomic_store(&found, find_gap(it->table, BEFORE_KEY, key).before);
        it->node = found;""", 4, "reader 2 runs in the middle"),
    ("has too shallow an index", "01", "struct gap gap = {0}; for (struct memtable_node *at = table->root; at;) {",
     """struct gap gap = {0};
        for (struct memtable_node *at = table->root; count_of(at) > count_of(table->root) / 1000;) {""",
     5, "with 300000 keys"),

    ("does not copy the descriptor", "09", "range_descriptor_copy(range)", "range",
     1, r"after it was freed.*src/range_directory.c:\d+"),
    ("ignores the end of the key space", "09", "key.len == 0 ||", "", 2, r'below\(directory, "", true\)'),
    ("accepts an equal epoch", "09", "epoch >= epoch", "epoch > epoch", 3, "is true, expected false"),
    ("inherits any leader", "09", "&& tree->entry.range->id == successor->range->id", "", 3, "the leader of"),
    ("is unbalanced", "09", "prng_u64(&directory->prng)", "0", 4, "over the limit"),
    ("makes the newest entry the root", "09", "prng_u64(&directory->prng)", "directory->count", 4, "per lookup"),
    ("truncates ids", "09", "tree->entry.range->id == successor->range->id",
     "(int)tree->entry.range->id == (int)successor->range->id", 3, "the leader of"),
    ("shifts an array", "09", "directory->count++;",
     "static void *array[10002]; memmove(array + 1, array, directory->count++ * sizeof(void *) / 2);",
     4, "over the limit"),

    ("reads a neighbour", "10", "!slice_has_prefix(engine_iterator_key(points->it), prefix)", "false",
     1, "mvcc_points_read.*expected"),
    ("truncates timestamps", "10", "out->timestamp = at.timestamp;", "out->timestamp = (uint32_t)at.timestamp;",
     1, "large keys"),
    ("subtracts timestamps", "10", "scan->at.timestamp > scan->options.timestamp",
     "scan->options.timestamp != UINT64_MAX && (int)(scan->at.timestamp - scan->options.timestamp) > 0",
     2, "large keys"),
    ("drops the snapshot", "10", "reader->snapshot, .flags", "NULL, .flags", 2, "reader->snapshot"),
    ("takes its own timestamp for newer", "10", "timestamp > scan->options", "timestamp >= scan->options", 2, "newer"),
    ("returns the oldest version", "10", "return seek(scan, &scan->prefix, false);", "return true;", 3, "reverse"),
    ("goes on after a failure", "10", "scan->moves > 0 &&", "false &&", 4, "will fail with"),
    ("holds the event loop", "10", "if (!reader->no_wait) scan", "scan", 4, "no_wait"),
    ("steps over every version", "10", "assign(&scan->target, buf_slice(&scan->prefix));",
     """do scan->moves++;
        while (engine_iterator_next(scan->it) &&
               slice_has_prefix(engine_iterator_key(scan->it), buf_slice(&scan->prefix)));
        assign(&scan->target, buf_slice(&scan->prefix));""", 5, "moves per key"),

    ("is unstable", "14", "a->source < b->source", "true", 1, r"is #\d.*expected #\d"),
    ("trusts equal abbreviations", "14", "int order = is_null ? 0 : sql_column_compare(x, a->row, y, b->row);",
     """int64_t sql_abbreviate(const struct sql_column *, uint32_t, struct slice *);
        struct slice pivot = SLICE_LITERAL("z");
        if (is_null || sql_abbreviate(x, a->row, &pivot) == sql_abbreviate(y, b->row, &pivot)) continue;
        int order = sql_column_compare(x, a->row, y, b->row);""", 1, "every type.*expected #"),
    ("truncates row numbers", "14", "uint32_t source;", "uint16_t source;", 1, "70000 rows"),
    ("compares floats as C does", "14", "if (order != 0) return",
     """if (x->type == SQL_FLOAT8)
            order = (x->floats[a->row] > y->floats[b->row]) - (x->floats[a->row] < y->floats[b->row]);
        if (order != 0) return""", 1, "NaN"),
    ("leaks an arena", "14", "arena_deinit(&sorter->output_memory);", "", 1, r"never freed.*src/sql_sorter.c:\d+"),
    ("leaks an array", "14", "mem_free(sorter->runs);", "", 2, r"never freed.*src/sql_sorter.c:\d+"),
    ("returns too much at once", "14", "&& memory->used_bytes < limit_bytes", "", 2, "budget is 2 MB"),
    ("borrows from a tape", "14", "stored > 0 ? NULL : memory", "NULL", 2, "freed|other text"),
    ("opens all runs at once", "14", "enum { OUTPUT", "#define SQL_SPILL_WAYS 1000\nenum { OUTPUT",
     2, "many runs.*53200"),
    ("truncates wanted", "14", "make_room(sorter, wanted,", "make_room(sorter, (uint32_t)wanted,", 3, "wanted = "),
    ("ignores wanted", "14", "row_count / 2 > wanted", "row_count == 0", 3, "53200"),
    ("ignores a failed read", "14", "TRY(sql_tape_next(sorter->runs[run].tape, &batch, error));",
     "if (sql_tape_next(sorter->runs[run].tape, &batch, error)) batch = NULL;", 4, "temporary file fails"),
    ("ignores a failed write", "14",
     "TRY(sql_tape_put(tape, sorter->queue->batch->columns, sorter->queue->row, error));",
     "if (sql_tape_put(tape, sorter->queue->batch->columns, sorter->queue->row, error)) break;", 4, "one failed write"),
    ("does not yield", "14", "return sql_exec_pause(sorter->node, 1, error);", "return STATUS_OK;",
     4, "a million steps"),
    ("merges the same rows again and again", "14", "sorter->runs[first].level + 1", "0", 5, "limit"),
]]
