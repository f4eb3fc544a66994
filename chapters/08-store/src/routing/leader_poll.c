/* leader_poll.c - see the header. */
#include "leader_poll.h"

#include "mem.h"
#include "store.pb-c.h"

#define ANSWER_TIMEOUT_NS NS_PER_S
enum { OTHERS_A_ROUND = 8, ANSWER_MEMORY_BYTES = 256 * 1024 };

static void take_claim(struct leader_poll *poll, uint64_t node_id, uint64_t term) {
    if (term == 0 || term < poll->term) return;
    poll->leader = node_id;
    poll->term = term;
    poll->unanswered = 0;
}

static void on_answer(void *arg, enum status status, struct slice reply,
                      const struct error *error) {
    struct leader_question *question = arg;
    struct leader_poll *poll = question->poll;
    struct arena arena;
    (void)error;
    question->call = NULL;
    if (status != STATUS_OK) return;
    arena_init(&arena, ANSWER_MEMORY_BYTES);
    const Cairn__LeaderClaim *claim =
        (Cairn__LeaderClaim *)rpc_unpack(&cairn__leader_claim__descriptor, reply, &arena);
    if (claim) take_claim(poll, question->node_id, claim->term);
    if (claim && poll->options.on_description)
        poll->options.on_description(poll->options.arg, rpc_slice(claim->description));
    arena_deinit(&arena);
}

/* NULL: the node still owes an answer, or too many do. */
static struct leader_question *place_for(struct leader_poll *poll, uint64_t node_id) {
    struct leader_question *place = NULL;
    for (size_t i = 0; i < ARRAY_LEN(poll->questions); i++) {
        if (!poll->questions[i].call)
            place = &poll->questions[i];
        else if (poll->questions[i].node_id == node_id)
            return NULL;
    }
    return place;
}

static void ask_node(struct leader_poll *poll, uint64_t node_id, struct slice payload) {
    const struct leader_poll_options *options = &poll->options;
    struct rpc_client *client = node_id != 0 ? options->client(options->nodes_arg, node_id) : NULL;
    struct leader_question *question = client ? place_for(poll, node_id) : NULL;
    if (!question) return;
    struct request request = request_init(env_deadline_ns(options->env, ANSWER_TIMEOUT_NS));
    *question = (struct leader_question){.poll = poll, .node_id = node_id};
    question->call = rpc_call(client, options->method, payload, &request, on_answer, question);
}

void leader_poll_ask(struct leader_poll *poll, const uint64_t *members, size_t member_count,
                     struct slice question) {
    const struct leader_poll_options *options = &poll->options;
    bool members_will_do = poll->unanswered++ == 0 && member_count > 0;
    poll->leader = 0;
    for (size_t i = 0; i < member_count; i++)
        ask_node(poll, members[i], question);
    for (size_t i = 0; i < OTHERS_A_ROUND && !members_will_do && options->other_node; i++)
        ask_node(poll, options->other_node(options->nodes_arg, poll->turn++), question);
}

void leader_poll_init(struct leader_poll *poll, const struct leader_poll_options *options) {
    *poll = (struct leader_poll){.options = *options};
}

void leader_poll_deinit(struct leader_poll *poll) {
    for (size_t i = 0; i < ARRAY_LEN(poll->questions); i++)
        if (poll->questions[i].call) rpc_cancel(poll->questions[i].call);
}

void leader_poll_reply(struct rpc_call *call, uint64_t term, struct slice description) {
    Cairn__LeaderClaim claim = CAIRN__LEADER_CLAIM__INIT;
    claim.term = term;
    claim.description = rpc_bytes(description);
    rpc_reply_message(call, &claim.base);
}
