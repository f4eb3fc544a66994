/* line_input.c - see line_input.h. */
#include "line_input.h"

#include <stdio.h>

#include "line_editor.h"
#include "prompt.h"

static void read_line(void *arg) {
    struct line_input *input = arg;
    input->line = line_editor_read_command(input->prompt);
}

static void line_done(void *arg) {
    struct line_input *input = arg;
    if (input->line == NULL) {
        input->on_end(input->arg);
        return;
    }
    struct slice words[LINE_WORDS_MAX];
    size_t count;
    struct buf storage = BUF_INIT;
    struct error error;
    if (prompt_split(input->line, &storage, words, LINE_WORDS_MAX, &count, &error) != STATUS_OK) {
        printf("%s\n", error.message);
        if (input->on_error != NULL) input->on_error(input->arg, input->line, error.message);
        line_input_next(input);
    } else if (count == 0) {
        line_input_next(input);
    } else {
        input->on_line(input->arg, words, count);
    }
    buf_deinit(&storage);
}

void line_input_next(struct line_input *input) {
    input->work = (struct env_work){.run = read_line, .done = line_done, .arg = input};
    env_work_submit(input->env, LANE_BACKGROUND, &input->work);
}
