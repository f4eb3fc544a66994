# Checks and formats the sources.

.PHONY: lint format

LINT_ENV = CC="$(CC)" CPPFLAGS="$(call upto,PKG_CFLAGS,$(TOP)) $(PKG_CFLAGS.support)"

## test | make lint | check format, layers, names and headers; run clang-tidy, flake8 and mypy on new files (SINCE=commit: only on those that have changed; LINT_TIDY=0: no clang-tidy)
TOOLS.lint := tests/support/lint/deps
lint: $(foreach l,$(LAYERS),$(GEN_H.$(l))) $(B)/compile_commands.json $(OBJ.13-queries) $(OBJ.14-sql) \
      $(filter $(B)/obj/final/cli/%,$(LINKED.cairn))
	@$(LINT_ENV) BUILD=$(B) python3 tests/support/lint/lint.py $(if $(SINCE),SINCE=$(SINCE))

## test | make format | run clang-format and wrap long comments, except in exempt files (FILES="a.c b.h": only those)
FORMATTED_FOLDERS = $(foreach top,lib chapters final,$(call below,$(top))) exercises/warmup/given \
                    $(addprefix $(PROJECT)/,host grader grader/* paxos reference/*) \
                    $(call test_paths,* */reference */model */lab sim/*)
FILES ?= $(wildcard $(FORMATTED_FOLDERS:%=%/*.[ch]) exercises/labs/stubs/*.c tests/course/labs/alternates/*.c)
FORMATTED    = $(filter-out $(file <tests/support/lint/exempt),$(filter %.c %.h,$(FILES:./%=%)))
TOOLS.format := tests/support/lint/deps
format:
	@python3 tests/support/lint/wrap.py $(FORMATTED)
	@$(if $(FORMATTED),$$(command -v clang-format-22 || echo clang-format) -i $(FORMATTED))
