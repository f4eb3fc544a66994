/* placer_rules.c - see the header. */
#include "placer_rules.h"

#include <assert.h>

#include "codec.h"
#include "mem.h"
#include "range_cut.h"

#define PAUSE_STEP_NS (250 * NS_PER_MS)
#define PAUSE_MAX_NS (10 * NS_PER_S)
#define CUT_LIMIT_NS (5 * NS_PER_S)
enum { CUTS_MAX = 128 }; /* of one round; the next one finds the others */

struct placer_rules {
    const struct placer_options *options;
    uint64_t version;

    bool known;
    struct arena arena; /* of `list` */
    struct span_rules list;
    uint64_t digest; /* of `list` */

    struct span_rules_call read; /* `done` is NULL unless it is under way */
    /* The source's progress: at the last look, when the read began, and as of `list`. */
    uint64_t seen_at, reading_at, known_at;
    uint64_t read_ns, pause_ns; /* when the last read began; how long until the next may */

    struct range_cut cut; /* `done` is NULL unless it is under way */
    struct arena cuts_arena;
    struct slice cuts[CUTS_MAX];
    size_t cut_count, cuts_begun, cuts_made;
};

/* ---- reading -------------------------------------------------------------------------------- */

static uint64_t digest_rules(const struct span_rules *list) {
    uint64_t digest = 0;
    for (size_t i = 0; i < list->count; i++) {
        const struct span_rule *rule = &list->items[i];
        digest = checksum64(rule->start, digest + rule->factor);
        digest = checksum64(rule->end, digest + rule->family);
        digest = checksum64(slice_of_string(rule->leader_region), digest);
    }
    return digest;
}

static void keep_rules(struct placer_rules *rules, const struct span_rules *list) {
    arena_reset(&rules->arena);
    rules->list.items = ARENA_ARRAY(&rules->arena, struct span_rule, list->count);
    rules->list.count = list->count;
    for (size_t i = 0; i < list->count; i++) {
        struct span_rule *rule = &rules->list.items[i];
        *rule = list->items[i];
        rule->start = arena_dup_slice(&rules->arena, rule->start);
        rule->end = arena_dup_slice(&rules->arena, rule->end);
    }
    rules->cut_count = rules->cuts_begun; /* the others may be needed no more */
    rules->version++;
}

static void on_rules_read(struct span_rules_call *call, enum status status,
                          const struct span_rules *list) {
    struct placer_rules *rules = CONTAINER_OF(call, struct placer_rules, read);
    call->done = NULL;
    if (status != STATUS_OK) return;
    uint64_t digest = digest_rules(list);
    if (!rules->known || digest != rules->digest) keep_rules(rules, list);
    rules->known = true;
    rules->known_at = rules->reading_at;
    rules->digest = digest;
}

/* Invariant 1. */
void placer_rules_look(struct placer_rules *rules, bool in_charge) {
    const struct span_rule_source *source = &rules->options->rules;
    if (!source->read) return;
    if (!in_charge) {
        rules->known = false;
        rules->pause_ns = 0;
        return;
    }
    uint64_t progress = source->progress(source->arg), now_ns = env_now_ns(rules->options->env);
    if (progress == rules->seen_at) rules->pause_ns = 0;
    rules->seen_at = progress;
    bool is_current = rules->known && progress == rules->known_at;
    if (is_current || rules->read.done || now_ns < rules->read_ns + rules->pause_ns) return;
    uint64_t pause_ns = 2 * rules->pause_ns + PAUSE_STEP_NS;
    rules->pause_ns = pause_ns < PAUSE_MAX_NS ? pause_ns : PAUSE_MAX_NS;
    rules->read_ns = now_ns;
    rules->reading_at = progress;
    rules->read.done = on_rules_read;
    source->read(source->arg, &rules->read);
}

uint64_t placer_rules_version(const struct placer_rules *rules) { return rules->version; }

bool placer_rules_are_settled(const struct placer_rules *rules) {
    return rules->known && !rules->read.done && !rules->cut.done;
}

/* ---- what they say of a range --------------------------------------------------------------- */

/* The place of the first rule that ends above the key; the number of rules if none does. */
static size_t first_rule_above(const struct span_rules *list, struct slice key) {
    size_t low = 0, high = list->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (slice_compare(list->items[middle].end, key) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static bool ends_above(const struct census_range *range, struct slice key) {
    return range->end.len == 0 || slice_compare(range->end, key) > 0;
}

/* Invariant 2. */
static void leave_as_it_is(struct allocator_range *range) {
    unsigned voters = 0;
    for (size_t i = 0; i < range->replica_count; i++)
        voters += !range->replicas[i].learner;
    if (range->factor < voters) range->factor = voters;
    range->border_is_ruled = true;
}

void placer_rules_apply(const struct placer_rules *rules, const struct census_range *seen,
                        struct allocator_range *range) {
    bool lies_well = rules->known;
    size_t at = first_rule_above(&rules->list, seen->start);
    const struct span_rule *rule = at < rules->list.count ? &rules->list.items[at] : NULL;
    range->border_is_ruled = (rule && slice_equal(rule->start, seen->start)) ||
                             (at > 0 && slice_equal(rules->list.items[at - 1].end, seen->start));
    if (!rules->known) {
        leave_as_it_is(range);
    } else if (rule && ends_above(seen, rule->start)) {
        lies_well = slice_compare(rule->start, seen->start) <= 0 && !ends_above(seen, rule->end);
        if (lies_well && rule->factor != 0) range->factor = rule->factor; /* invariant 3 */
        if (lies_well) range->family = rule->family;
        if (lies_well) memcpy(range->leader_region, rule->leader_region, LOCALITY_NAME_MAX);
    }
    /* What is about to be cut is not worth moving. */
    if (!lies_well && range->leave == RANGE_IS_FREE) range->leave = RANGE_RESTS;
}

/* ---- cutting -------------------------------------------------------------------------------- */

static void cut_next(struct placer_rules *rules);

/* A border that could not be cut is missed again by a later round. */
static void on_border_cut(struct range_cut *cut, enum status status, struct slice description,
                          const struct error *error) {
    struct placer_rules *rules = cut->arg;
    (void)description, (void)error;
    rules->cuts_made += status == STATUS_OK;
    if (status != STATUS_OK) rules->cut_count = rules->cuts_begun;
    cut_next(rules);
}

static void cut_next(struct placer_rules *rules) {
    struct env *env = rules->options->env;
    if (rules->cuts_begun == rules->cut_count) {
        rules->cut.done = NULL;
        if (rules->cuts_made == 0) return;
        log_info(env_log(env), "placer", "split ranges for table options borders=%zu",
                 rules->cuts_made);
        rules->version++;
        return;
    }
    struct request request = request_init(env_deadline_ns(env, CUT_LIMIT_NS));
    request.principal = PRINCIPAL_NODE;
    rules->cut = (struct range_cut){.done = on_border_cut, .arg = rules};
    range_cut_start(&rules->cut, rules->options->local->kv, rules->cuts[rules->cuts_begun++],
                    &request);
}

static void want_cut(struct placer_rules *rules, const struct census_range *range,
                     struct slice key) {
    size_t count = rules->cut_count;
    bool is_inside = slice_compare(range->start, key) < 0 && ends_above(range, key);
    if (!is_inside || count == CUTS_MAX || (count > 0 && slice_equal(rules->cuts[count - 1], key)))
        return;
    rules->cuts[rules->cut_count++] = arena_dup_slice(&rules->cuts_arena, key);
}

void placer_rules_cut(struct placer_rules *rules, const struct census *census) {
    const struct span_rules *list = &rules->list;
    if (!rules->known || rules->cut.done) return;
    arena_reset(&rules->cuts_arena);
    rules->cut_count = rules->cuts_begun = rules->cuts_made = 0;
    for (size_t r = 0; r < census->range_count; r++) {
        const struct census_range *range = census->ranges[r];
        for (size_t at = first_rule_above(list, range->start);
             range->led && at < list->count && ends_above(range, list->items[at].start); at++) {
            want_cut(rules, range, list->items[at].start);
            want_cut(rules, range, list->items[at].end);
        }
    }
    cut_next(rules);
}

/* ---- life ----------------------------------------------------------------------------------- */

struct placer_rules *placer_rules_new(const struct placer_options *options) {
    struct placer_rules *rules = MEM_NEW(struct placer_rules);
    rules->options = options;
    rules->known = !options->rules.read;
    arena_init(&rules->arena, 0);
    arena_init(&rules->cuts_arena, 0);
    return rules;
}

void placer_rules_free(struct placer_rules *rules) {
    assert(!rules->read.done && !rules->cut.done);
    arena_deinit(&rules->arena);
    arena_deinit(&rules->cuts_arena);
    mem_free(rules);
}
