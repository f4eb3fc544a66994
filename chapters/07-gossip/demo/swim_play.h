/* swim_play.h - gossip cores that do what you tell them to, and say what they think.
 *
 *     cluster N        N nodes that know each other; begins anew
 *     plain N          the same with nodes that only ping and suspect, and pass on no rumours
 *     start N [M]      starts node N, which knows nothing but the address of node M
 *     stop N           without a word to the others
 *     move N           a node that is stopped gets another address
 *     cut A B, heal    nothing passes between A and B; everything does again
 *     slow N MS        letters to and from node N take so many milliseconds longer
 *     loss P           P percent of all letters are lost
 *     forget N M       node N is told that node M was removed
 *     run S            S seconds pass; shows decisions and changes
 *     watch S          the same with every letter
 *     look             what each node believes: of each node, health and incarnation
 *
 * The same commands always give the same answers. */
#ifndef CAIRN_SWIM_PLAY_H
#define CAIRN_SWIM_PLAY_H

#include "buf.h"

struct swim_play;

struct swim_play *swim_play_new(void);
void swim_play_free(struct swim_play *play);
/* Appends whole lines. A command that makes no sense is answered, and changes nothing. */
void swim_play_run(struct swim_play *play, const char *command, struct buf *out);

#endif
