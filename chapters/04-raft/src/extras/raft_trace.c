/* raft_trace.c - decisions as sentences, and the numbers that belong to a refused vote. */
#include "raft_trace.h"

#include <inttypes.h>
#include <string.h>

#include "raft_internal.h"

static uint64_t field(const struct raft_decision *decision, char initial) {
    switch (initial) {
    case 'p':
        return decision->peer;
    case 't':
        return decision->term;
    case 'o':
        return decision->ours;
    default:
        return decision->theirs;
    }
}

void raft_decision_format(const struct raft_decision *decision, bool pre_vote, struct buf *out) {
    static const char *const sentences[] = {
#define RAFT_DECISION_TEXT(name, sentence) sentence,
        RAFT_DECISION_LIST(RAFT_DECISION_TEXT)
#undef RAFT_DECISION_TEXT
    };
    buf_printf(out, "node %" PRIu64 " ", decision->node);
    for (const char *at = sentences[decision->type]; *at;) {
        size_t plain = strcspn(at, "{");
        buf_append(out, at, plain);
        at += plain;
        if (*at != '{') break;
        char initial = strncmp(at, "{theirs}", 8) == 0 ? 'h' : at[1];
        if (initial == 'r')
            buf_append_string(out, pre_vote ? "pre-vote request" : "vote request");
        else
            buf_printf(out, "%" PRIu64, field(decision, initial));
        at = strchr(at, '}') + 1;
    }
}

void raft_decision_text(const struct raft_decision *decision, struct buf *out) {
    raft_decision_format(decision, false, out);
}

void raft_tell_listener(const struct raft *raft, enum raft_decision_type type, uint64_t peer,
                        uint64_t theirs, uint64_t ours) {
    struct raft_decision decision = {.type = type,
                                     .now_ns = raft->now_ns,
                                     .node = raft->node_id,
                                     .term = raft->term,
                                     .peer = peer,
                                     .theirs = theirs,
                                     .ours = ours};
    raft->listener(raft->listener_arg, &decision);
}

uint64_t raft_silence_ms(const struct raft *raft) {
    return (raft->now_ns - raft->heard_ns) / 1000000;
}

void raft_tell_vote(const struct raft *raft, const struct raft_message *message,
                    enum raft_decision_type verdict) {
    uint64_t last_term = raft_log_last_term(&raft->log), theirs = 0, ours = 0;
    if (!raft->listener) return;
    if (verdict == RAFT_VOTE_LOG_IS_OLDER && message->log_term == last_term)
        verdict = RAFT_VOTE_LOG_IS_SHORTER;
    if (verdict == RAFT_VOTE_TERM_IS_OLD) {
        theirs = message->term;
        ours = raft->term;
    } else if (verdict == RAFT_VOTE_IS_GIVEN) {
        ours = raft->vote;
    } else if (verdict == RAFT_VOTE_LOG_IS_OLDER) {
        theirs = message->log_term;
        ours = last_term;
    } else if (verdict == RAFT_VOTE_LOG_IS_SHORTER) {
        theirs = message->log_index;
        ours = raft_log_last(&raft->log);
    } else if (verdict == RAFT_VOTE_LEADER_IS_ALIVE || verdict == RAFT_VOTE_JUST_STARTED) {
        theirs = raft->heard_from;
        ours = raft_silence_ms(raft);
    }
    raft_tell_listener(raft, verdict, message->from, theirs, ours);
}
