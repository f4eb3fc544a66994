/* applied.c - compares the entries that replicas apply, and the replies that they compute. */
#include "codec.h"
#include "invariants.h"
#include "project_report.h"
#include "recorder.h"

struct application {
    unsigned node; /* 0: nobody has reported this index */
    uint64_t command_hash, reply_hash;
    const char *command, *reply; /* shortened; reply is NULL if it was left out */
    const char *history;         /* of that node's state machine */
};

static struct applications {
    struct application *by_index; /* the first application of each entry */
    size_t count, capacity;
} groups[GROUPS + 1];

static struct state_machine {
    uint64_t index;
    /* The last run of entries that other nodes applied, and this one did not. */
    uint64_t first_skipped, last_skipped;
    uint64_t resumed; /* the entry that it applied next */
    const char *history;
} machines[PROJECT_NODES_MAX + 1];

/* An application that differs from the first. It is reported at the end of the turn, when the
 * node's report may show a more exact cause. */
static struct application deviation;
static uint64_t deviation_index;

void applied_node_starts(unsigned node) {
    machines[node] = (struct state_machine){
        .history = mem_printf("has applied every entry since its start at %s", cluster_time())};
}

uint64_t applied_index_of(unsigned node) { return machines[node].index; }

/* Separators become spaces, and long words are shortened. */
static const char *show(struct slice bytes) {
    char text[4 * PROJECT_LINE_MAX];
    size_t len = bytes.len < sizeof(text) ? bytes.len : sizeof(text) - 1;
    for (size_t i = 0; i < len; i++)
        text[i] = (char)(bytes.data[i] < ' ' ? ' ' : bytes.data[i]);
    while (len > 0 && text[len - 1] == ' ')
        len--;
    text[len] = '\0';
    return grader_quote(text);
}

static void note_skipped(unsigned node, const struct applications *group, uint64_t index) {
    struct state_machine *machine = &machines[node];
    for (uint64_t each = index - 1; each > machine->index; each--) {
        if (group->by_index[each].node == 0) continue;
        machine->first_skipped = machine->index + 1;
        machine->last_skipped = each;
        machine->resumed = index;
        const char *range =
            mem_printf("entries %" PRIu64 " to %" PRIu64, machine->first_skipped, each);
        machine->history =
            mem_printf("skipped %s at %s, as after loading a snapshot", range, cluster_time());
        trace_field("us", "%" PRIu64, cluster_now_us());
        trace_format("skipped", node, "node %u skips %s", node, range);
        return;
    }
}

[[noreturn]] static void fail_command(const struct applications *group, uint64_t index) {
    const struct application *first = &group->by_index[index];
    const char *shift = "";
    for (uint64_t each = index > 8 ? index - 8 : 1; each < index + 8 && each < group->count; each++)
        if (group->by_index[each].command_hash == deviation.command_hash)
            shift = mem_printf(" Entry %" PRIu64 " has that command.", each);
    invariants_fail("", deviation.node, "all nodes apply the same command at each index",
                    "At index %" PRIu64 ", node %u applied %s, and node %u now applies %s.%s",
                    index, first->node, first->command, deviation.node, deviation.command, shift);
}

void applied_check_agreement(void) {
    if (deviation.node == 0) return;
    const struct applications *group = &groups[cluster_group_of(deviation.node)];
    const struct application *first = &group->by_index[deviation_index];
    grader_blame("applied", "%" PRIu64, deviation_index);
    if (deviation.command_hash != first->command_hash) {
        invariants_blame_entry(deviation.node, deviation_index);
        fail_command(group, deviation_index);
    }
    grader_blame("entry", "%" PRIu64, deviation_index);
    grader_blame("other_node", "%u", first->node);
    invariants_fail("", deviation.node,
                    "replicas that apply the same entries compute the same replies",
                    "Entry %" PRIu64 " is %s. Node %u computed %s; it %s. Node %u now computes %s; "
                    "it %s. The state that this command reads differs between them.",
                    deviation_index, first->command, first->node, first->reply, first->history,
                    deviation.node, deviation.reply, deviation.history);
}

void report_applied(struct env *env, uint64_t index, struct slice command, struct slice reply) {
    if (env_fault_died(env)) return;
    unsigned node = cluster_node_of(env);
    struct state_machine *machine = &machines[node];
    struct applications *group = &groups[cluster_group_of(node)];
    if (index <= machine->index || index > REPORTED_INDEX_MAX) {
        invariants_blame_entry(node, index);
        invariants_fail("", node, "a node applies each entry once, in order",
                        "Node %u applies entry %" PRIu64 " after entry %" PRIu64 ". Has its "
                        "applied index gone back, for example to an old snapshot?",
                        node, index, machine->index);
    }
    while (group->count <= index) {
        MEM_GROW(group->by_index, group->count, group->capacity);
        group->by_index[group->count++] = (struct application){0};
    }
    note_skipped(node, group, index);
    machine->index = index;

    struct application *first = &group->by_index[index];
    struct application own = {.node = node,
                              .command_hash = checksum64(command, 0),
                              .reply_hash = checksum64(reply, 0),
                              .history = machine->history};
    bool is_first = first->node == 0;
    bool agrees = !is_first && own.command_hash == first->command_hash &&
                  (reply.len == 0 || !first->reply || own.reply_hash == first->reply_hash);
    own.command = agrees ? first->command : show(command);
    if (reply.len > 0) own.reply = agrees ? first->reply : show(reply);
    recorder_apply(node, index, is_first, own.command, own.reply ? own.reply : "");
    if (is_first) {
        *first = own;
        trace_field("entry", "%" PRIu64, index);
        trace_field("command", "%s", own.command);
        trace_format("applied", node, "group %u applies entry %" PRIu64 ": %s -> %s",
                     cluster_group_of(node), index, own.command, own.reply ? own.reply : "");
    } else if (!agrees && deviation.node == 0) {
        deviation = own;
        deviation_index = index;
    }
}

void applied_check(unsigned node, uint64_t snapshot_index, uint64_t commit_index) {
    const struct state_machine *machine = &machines[node];
    if (machine->index > commit_index && machine->index > snapshot_index)
        invariants_fail("", node, "a node applies only committed entries",
                        "Node %u has applied entry %" PRIu64 ", but its commit index is %" PRIu64
                        ".",
                        node, machine->index, commit_index);
    if (machine->last_skipped > snapshot_index) {
        uint64_t first =
            machine->first_skipped > snapshot_index ? machine->first_skipped : snapshot_index + 1;
        grader_blame("entry", "%" PRIu64, first);
        grader_blame("applied", "%" PRIu64, machine->resumed);
        invariants_fail("", node, "a node skips no entry that its snapshot lacks",
                        "Node %u has not applied entries %" PRIu64 " to %" PRIu64
                        ", and its snapshot ends at entry %" PRIu64 ".",
                        node, first, machine->last_skipped, snapshot_index);
    }
}
