/* engine_crashes.c - numbered batches, and a power failure at every operation on the disk. */
#include "engine_crashes.h"

#include "codec.h"

enum { BATCHES = 36 };

enum status faulty_write_numbered(struct faulty *f, uint64_t i) {
    struct buf key = BUF_INIT, old = BUF_INIT;
    write_batch_clear(&f->batch);
    put_u64be(&key, i);
    write_batch_put(&f->batch, buf_slice(&key), faulty_text("v"));
    write_batch_put(&f->batch, faulty_text("~last"), buf_slice(&key));
    put_u64be(&old, i - 10);
    if (i > 10) write_batch_delete(&f->batch, buf_slice(&old));
    buf_deinit(&key);
    buf_deinit(&old);
    return engine_write(f->engine, &f->batch, &f->error);
}

uint64_t faulty_check_prefix(struct faulty *f) {
    uint64_t last = 0;
    if (engine_get(f->engine, NULL, faulty_text("~last"), 0, &f->value, &f->error) == STATUS_OK)
        last = load_u64be(f->value.data);
    struct engine_iterator *it = engine_iterator_new(
        f->engine, &(struct engine_iterator_options){.upper = faulty_text("~")});
    uint64_t expected = last > 10 ? last - 9 : 1;
    for (bool valid = engine_iterator_seek_first(it); valid; valid = engine_iterator_next(it))
        assert_int_equal(expected++, load_u64be(engine_iterator_key(it).data));
    assert_int_equal(last + 1, expected);
    engine_iterator_free(it);
    return last;
}

/* Returns how many batches were promised before the disk failed. */
static uint64_t run_until_crash(struct faulty *f, bool *crashed) {
    uint64_t promised = 0;
    *crashed = true;
    if (faulty_open(f) != STATUS_OK) return 0;
    for (uint64_t i = 1; i <= BATCHES; i++) {
        if (faulty_write_numbered(f, i) != STATUS_OK) return promised;
        if (i % 3 == 0 && engine_sync(f->engine, &f->error) != STATUS_OK) return promised;
        if (i % 3 == 0) promised = i;
        if (i % 10 == 5 && engine_flush(f->engine, &f->error) != STATUS_OK) return promised;
        if (i % 10 == 5) promised = i;
    }
    *crashed = false;
    return promised;
}

void crash_everywhere(const char *kind, bool own_log, enum crash_loss loss,
                      struct engine *(*decorate)(struct engine *below)) {
    TEST_LIMIT(120000);
    const char *dir = harness_memory_tmpdir();
    bool crashed = true;
    uint64_t stride = harness_sanitized() ? 3 : 1, at = 0;
    for (; crashed; at += stride) {
        struct faulty f;
        faulty_setup_in(&f, kind, dir, at);
        f.decorate = decorate;
        f.options.own_log = own_log;
        f.options.log_segment_bytes = 8192;
        env_fault_arm(f.env, FAULT_CRASH, at);
        uint64_t promised = run_until_crash(&f, &crashed);
        engine_close(f.engine);
        f.engine = NULL;
        env_fault_power_loss(f.env, loss);
        env_fault_clear(f.env);
        assert_ok(faulty_open(&f), &f.error);
        assert_in_range(faulty_check_prefix(&f), promised, BATCHES);
        faulty_teardown(&f);
    }
    assert_true(at > 50);
}
