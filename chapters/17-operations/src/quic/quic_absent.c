/* quic_absent.c - replaces the other files of this folder in a build without QUIC=1. */
#include "quic.h"

bool quic_is_built_in(void) { return false; }

enum status quic_open(const struct quic_options *options, struct quic **out, struct error *error) {
    (void)options, (void)out;
    return error_set(error, STATUS_UNSUPPORTED, "this build has no QUIC: use make QUIC=1");
}

void quic_render_links(const struct quic *quic, struct buf *out) { (void)quic, (void)out; }

void quic_free(struct quic *quic) { (void)quic; }
