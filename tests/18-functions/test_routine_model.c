/* test_routine_model.c - every kind of failure, and generated statements that raise notices. */
#include <stdio.h>

#include "buf.h"
#include "mem.h"
#include "property.h"
#include "routine_attempt.h"

EXHAUSTIVE_TEST("retries.1", 1, of_all_failures_only_the_programs_own_may_be_caught) {
    struct routine_failure failure = {.status = (enum status)(1 + draw_below(STATUS_OUTDATED))};
    failure.transaction = (enum status)draw_below(STATUS_OUTDATED + 1);
    failure.must_restart = draw_bool();
    failure.cancelled = draw_bool();
    note("failure = {.status = %s, .transaction = %s, .must_restart = %d, .cancelled = %d}",
         status_name(failure.status), status_name(failure.transaction), failure.must_restart,
         failure.cancelled);
    bool is_own = failure.status == STATUS_INVALID || failure.status == STATUS_UNSUPPORTED;
    bool is_void = failure.transaction != STATUS_OK || failure.must_restart || failure.cancelled;
    assert_model(1, is_own && !is_void, routine_may_catch(&failure));
}

/* A notice is written as its message, with a ! for the second severity. */
static void write_notice(void *text, const struct routine_notice *notice) {
    buf_printf(text, " %s%s", notice->text.message, notice->severity ? "!" : "");
}

struct statement_model {
    struct buf received, held;
    size_t count;
    bool sent;
};

static void deliver(struct statement_model *model) {
    buf_append_slice(&model->received, buf_slice(&model->held));
    buf_clear(&model->held);
    model->count = 0;
}

static void raise_notice(struct routine_notices *notices, struct statement_model *model,
                         size_t number) {
    struct routine_notice *notice = MEM_NEW(struct routine_notice);
    notice->severity = (enum sql_notice_severity)draw_below(2);
    (void)snprintf(notice->text.message, sizeof(notice->text.message), "n%zu", number);
    note("routine_notices_add(&notices, n%zu%s)", number, notice->severity ? "!" : "");
    write_notice(&model->held, notice);
    model->sent |= ++model->count > notices->limit;
    if (model->sent) deliver(model);
    routine_notices_add(notices, notice);
    mem_free(notice);
}

PROPERTY_TEST("retries.4", 2, any_statements_send_the_notices_of_their_last_attempts, 400) {
    static const size_t limits[] = {1, 0, 2, 3, 9, SIZE_MAX};
    struct statement_model model = {0};
    struct buf received = BUF_INIT;
    size_t limit = draw_from(limits);
    struct routine_notices notices = {.limit = limit, .send = write_notice, .arg = &received};
    note("notices.limit = %zu", limit);
    for (size_t i = 0; draw_more(i, 40); i++) {
        size_t action = draw_below(limit < 9 ? 5 : 20);
        if (action == 1) {
            note("routine_notices_finish(&notices)");
            routine_notices_finish(&notices);
            deliver(&model);
            model.sent = false;
        } else if (action == 2 && !model.sent) {
            note("routine_notices_retry(&notices)");
            routine_notices_retry(&notices);
            buf_clear(&model.held);
            model.count = 0;
        } else {
            raise_notice(&notices, &model, i + 1);
        }
        assert_holds(2, slice_equal(buf_slice(&model.received), buf_slice(&received)),
                     "the client has received %s instead of %s", quoted(buf_slice(&received)),
                     quoted(buf_slice(&model.received)));
        assert_model(3, model.sent, notices.sent);
        assert_model(3, model.count, notices.count);
        assert_model(3, limit, notices.limit);
    }
    mem_free(notices.held);
    buf_deinit(&received);
    buf_deinit(&model.received);
    buf_deinit(&model.held);
}
