/* test_btree_page.c - the parts below the tree: a page of cells, and the cache that keeps pages. */
#include "btree_page.h"

#include <stdlib.h>

#include "btree_cache.h"
#include "property.h"

static size_t leaf_cell(uint8_t *out, struct slice key, struct slice value) {
    return btree_leaf_cell(out, (struct btree_field){.bytes = key},
                           (struct btree_field){.bytes = value});
}

/* ---- pages ---------------------------------------------------------------------------------- */

/* Often the cell fills the free space, or the gap before the cells, to within a byte or two. */
static size_t draw_cell_bytes(const uint8_t *page, size_t gap) {
    size_t room = draw_bool() ? gap : BTREE_PAGE_CAPACITY - btree_page_live_bytes(page);
    size_t len = draw_bool() ? room - draw_below(5) : BTREE_CELL_MAX - draw_below(BTREE_CELL_MAX);
    return len < BTREE_LEAF_HEADER + 1 || len > BTREE_CELL_MAX ? BTREE_CELL_MAX : len;
}

PROPERTY_TEST("btree", 1, page_keeps_the_order_of_its_cells_and_uses_every_gap, 500) {
    static uint8_t cells[40][BTREE_CELL_MAX], filler[BTREE_CELL_MAX];
    uint8_t page[BTREE_PAGE_BYTES], before[BTREE_PAGE_BYTES];
    struct slice model[40];
    size_t count = 0, live = 0, gap = BTREE_PAGE_CAPACITY;
    btree_page_init(page, BTREE_LEAF, 0, 5, 1);
    for (uint8_t step = 0; draw_more(step, 40); step++) {
        size_t i = draw_below(count + 1);
        if (draw_chance(35) && i < count) {
            note("btree_page_remove(page, %zu)", i);
            btree_page_remove(page, i);
            live -= model[i].len + BTREE_SLOT_BYTES;
            gap += BTREE_SLOT_BYTES;
            memmove(model + i, model + i + 1, (--count - i) * sizeof(model[0]));
            continue;
        }
        size_t len = draw_cell_bytes(page, gap), cost = len + BTREE_SLOT_BYTES;
        memset(filler, step, sizeof(filler));
        leaf_cell(cells[step], slice_of(&step, 1), slice_of(filler, len - BTREE_LEAF_HEADER - 1));
        note("btree_page_insert(page, %zu, a cell of %zu bytes), with %zu of %d bytes live", i, len,
             live, BTREE_PAGE_CAPACITY);
        struct slice cell = slice_of(cells[step], len);
        bool fits = live + cost <= BTREE_PAGE_CAPACITY;
        memcpy(before, page, sizeof(page));
        assert_model(1, fits, btree_page_insert(page, i, cell));
        assert_holds(1, fits || !memcmp(before, page, sizeof(page)),
                     "the cell does not fit, but the page has changed");
        if (!fits) continue;
        memmove(model + i + 1, model + i, (count++ - i) * sizeof(model[0]));
        model[i] = cell;
        live += cost;
        gap = cost <= gap ? gap - cost : BTREE_PAGE_CAPACITY - live;
        assert_model(1, count, btree_page_count(page));
        assert_model(1, live, btree_page_live_bytes(page));
        for (size_t k = 0; k < count; k++)
            assert_holds(1, slice_equal(model[k], btree_page_cell_bytes(page, k)),
                         "cell %zu is misplaced or overwritten", k);
    }
}

TEST("btree", 2, page_refuses_a_cell_that_does_not_fit_and_changes_nothing) {
    uint8_t page[BTREE_PAGE_BYTES], before[BTREE_PAGE_BYTES], cell[BTREE_CELL_MAX];
    static const uint8_t filler[BTREE_CELL_MAX];
    btree_page_init(page, BTREE_LEAF, 0, 5, 1);
    size_t len = leaf_cell(cell, slice_of("key", 3), slice_of(filler, 900));
    for (size_t i = 0; i < 4; i++)
        assert_true(btree_page_insert(page, i, slice_of(cell, len)));
    memcpy(before, page, sizeof(before));
    if (btree_page_insert(page, 2, slice_of(cell, len)))
        fail_msg("a page of %d bytes took five cells of %zu", BTREE_PAGE_CAPACITY, len);
    if (memcmp(before, page, sizeof(before)) != 0)
        fail_msg("a cell was rejected, but the page changed");
    /* To the last byte. */
    size_t room = BTREE_PAGE_CAPACITY - btree_page_live_bytes(page) - BTREE_SLOT_BYTES;
    len = leaf_cell(cell, SLICE_EMPTY, slice_of(filler, room - BTREE_LEAF_HEADER));
    assert_true(btree_page_insert(page, 0, slice_of(cell, len)));
    assert_int_equal(BTREE_PAGE_CAPACITY, btree_page_live_bytes(page));
}

TEST("btree", 3, page_with_any_bit_flipped_or_in_another_place_is_corrupt) {
    uint8_t page[BTREE_PAGE_BYTES], cell[BTREE_CELL_MAX];
    btree_page_init(page, BTREE_LEAF, 0, 5, 9);
    size_t len = leaf_cell(cell, slice_of("key", 3), slice_of("key", 3));
    assert_true(btree_page_insert(page, 0, slice_of(cell, len)));
    btree_page_seal(page);
    assert_ok(btree_page_verify(page, 5, 9, NULL), NULL);
    assert_status(STATUS_CORRUPT, btree_page_verify(page, 6, 9, NULL));
    assert_status(STATUS_CORRUPT, btree_page_verify(page, 5, 8, NULL));
    for (size_t bit = 0; bit < BTREE_PAGE_BYTES * 8; bit += 7) {
        page[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_status(STATUS_CORRUPT, btree_page_verify(page, 5, 9, NULL));
        page[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

/* ---- cache ---------------------------------------------------------------------------------- */

enum { FRAMES = 8 };

static bool fill(struct btree_cache *cache, uint32_t number, bool keep_pinned) {
    struct btree_cache_frame *frame;
    uint8_t *page = btree_cache_claim(cache, number, &frame);
    if (page == NULL) return false;
    memset(page, (int)number, BTREE_PAGE_BYTES);
    btree_cache_publish(frame, number);
    if (!keep_pinned) btree_cache_unpin(frame);
    return true;
}

static bool holds(struct btree_cache *cache, uint32_t number) {
    struct btree_cache_frame *frame;
    const uint8_t *page = btree_cache_pin(cache, number, &frame);
    if (page == NULL) return false;
    for (size_t i = 0; i < BTREE_PAGE_BYTES; i++)
        assert_int_equal((uint8_t)number, page[i]);
    btree_cache_unpin(frame);
    return true;
}

TEST("btree", 0, cached_page_is_found_until_it_is_forgotten_and_the_newest_has_a_place) {
    struct btree_cache *cache = btree_cache_new(FRAMES * BTREE_PAGE_BYTES);
    assert_false(holds(cache, 7));
    for (uint32_t number = 7; number < 200; number++) {
        assert_true(fill(cache, number, false));
        assert_true(holds(cache, number));
    }
    btree_cache_forget(cache, 199);
    assert_false(holds(cache, 199));
    btree_cache_free(cache);
}

TEST("btree", 0, pinned_page_stays_however_many_others_come) {
    struct btree_cache *cache = btree_cache_new(FRAMES * BTREE_PAGE_BYTES);
    struct btree_cache_frame *pinned;
    size_t here = 0;
    assert_true(fill(cache, 7, false));
    assert_non_null(btree_cache_pin(cache, 7, &pinned));
    for (uint32_t number = 100; number < 200; number++)
        fill(cache, number, false);
    for (uint32_t number = 100; number < 200; number++)
        if (holds(cache, number)) here++;
    assert_int_equal(FRAMES - 1, here); /* bounded: eight frames, one of them pinned */
    assert_true(holds(cache, 7));
    btree_cache_unpin(pinned);
    btree_cache_free(cache);
}

TEST("btree", 0, cache_full_of_pinned_pages_takes_no_other) {
    struct btree_cache *cache = btree_cache_new(FRAMES * BTREE_PAGE_BYTES);
    for (uint32_t number = 1; number <= FRAMES; number++)
        assert_true(fill(cache, number, true));
    assert_false(fill(cache, 100, false));
    for (uint32_t number = 1; number <= FRAMES; number++)
        assert_true(holds(cache, number));
    assert_false(holds(cache, 100));
    btree_cache_free(cache);
}

TEST("btree", 0, page_that_nobody_asked_for_again_makes_room_for_one_that_somebody_did) {
    struct btree_cache *cache = btree_cache_new(FRAMES * BTREE_PAGE_BYTES);
    for (uint32_t number = 1; number <= FRAMES; number++)
        assert_true(fill(cache, number, false));
    for (uint32_t number = 100; number < 200; number++) {
        assert_true(fill(cache, number, false)); /* a scan that comes by once */
        assert_true(number == 100 || holds(cache, 3));
        if (number == 100 && !holds(cache, 3)) assert_true(fill(cache, 3, false));
    }
    btree_cache_free(cache);
}

/* A ninth page clears the marks of a full set; then some pages are used again, and some stay
 * pinned. */
PROPERTY_TEST("btree", 0, claim_prefers_an_unmarked_frame_and_never_takes_a_pinned_one, 300) {
    enum use { UNMARKED, MARKED, PINNED };
    static const char *const words[] = {"unmarked", "marked as used", "pinned"};
    struct btree_cache *cache = btree_cache_new(FRAMES * BTREE_PAGE_BYTES);
    const uint8_t *bytes[FRAMES + 1];
    struct btree_cache_frame *frames[FRAMES + 1], *claimed;
    for (uint32_t i = 0; i <= FRAMES; i++) {
        for (uint32_t k = 0; i == FRAMES && k < FRAMES; k++) {
            btree_cache_unpin(frames[k]);
            assert_true(holds(cache, k + 1));
        }
        uint8_t *page = btree_cache_claim(cache, i + 1, &frames[i]);
        assert_holds(0, page, "btree_cache_claim returns NULL, but a frame is not pinned");
        bytes[i] = memset(page, (int)i + 1, BTREE_PAGE_BYTES);
        btree_cache_publish(frames[i], i + 1);
    }
    btree_cache_unpin(frames[FRAMES]);
    size_t uses[FRAMES + 1], least = draw_below(3), best = PINNED;
    for (uint32_t i = 0; i <= FRAMES; i++) {
        uses[i] = SIZE_MAX;
        if (i < FRAMES && frames[i] == frames[FRAMES]) continue; /* evicted */
        uses[i] = draw_chance(15) ? draw_below(3) : least + draw_below(3 - least);
        if (i == FRAMES && uses[i] == UNMARKED) uses[i] = MARKED;
        note("the frame of page %u is %s", i + 1, words[uses[i]]);
        if (uses[i] != UNMARKED) assert_non_null(btree_cache_pin(cache, i + 1, &frames[i]));
        if (uses[i] == MARKED) btree_cache_unpin(frames[i]);
        if (uses[i] < best) best = uses[i];
    }
    const uint8_t *taken = btree_cache_claim(cache, 99, &claimed);
    assert_holds(0, taken || best == PINNED,
                 "btree_cache_claim returns NULL, but a frame is not pinned");
    for (uint32_t i = 0; i <= FRAMES && taken; i++) {
        if (uses[i] == SIZE_MAX || bytes[i] != taken) continue;
        assert_holds(0, uses[i] == best && best != PINNED,
                     "btree_cache_claim takes the frame of page %u, which is %s", i + 1,
                     words[uses[i]]);
        assert_ptr_equal(frames[i], claimed);
    }
    for (uint32_t i = 0; i <= FRAMES; i++)
        if (uses[i] == PINNED) btree_cache_unpin(frames[i]);
    if (taken) btree_cache_abandon(claimed);
    btree_cache_free(cache);
}
