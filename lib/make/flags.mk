# The flags of the compiler and the linker. CFLAGS and LDFLAGS are left to the user, and are added to them.

OPTIMIZE      := -O2 -g
OPTIMIZE.asan := -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all
OPTIMIZE.tsan := -O1 -g1 -fno-omit-frame-pointer -fsanitize=thread
OPTIMIZE.cov  := -O0 -g --coverage
ifneq ($(VARIANT),)
OPTIMIZE := $(or $(OPTIMIZE.$(VARIANT)),$(error VARIANT is asan, tsan or cov))
endif

# BASE is for every source, and STRICT for those that are not generated.
BASE   := -std=c23 -D_GNU_SOURCE -pthread $(OPTIMIZE) $(CFLAGS)
STRICT := -Wall -Wextra -Wshadow -Wconversion $(if $(filter 1,$(WERROR)),-Werror)

CLANG := $(findstring clang,$(shell $(CC) --version 2>/dev/null))
ifneq ($(CLANG),)
# clang's -Wconversion objects to an enum constant in floating-point arithmetic, which only C++ deprecates.
STRICT += -Wno-enum-float-conversion
else ifneq ($(VARIANT),)
# With less optimization, gcc cannot prove that a string fits its buffer.
STRICT += -Wno-format-truncation
endif

# For a learner's files. A skeleton leaves parameters and helpers unused, but the other warnings are always bugs.
LEARNER := -Wno-unused -Wno-unused-parameter -Werror=implicit-function-declaration -Werror=implicit-int \
           -Werror=return-type -Werror=incompatible-pointer-types -Werror=int-conversion \
           -include tests/support/harness/todo.h

# Some kernels load a position-independent program where AddressSanitizer keeps its own memory.
LINK.asan := $(if $(filter Linux,$(MACHINE)),-no-pie)
LINK       = $(CC) $(OPTIMIZE) $(LINK.$(VARIANT)) -pthread $(QUICK_LINKER) $(LDFLAGS)

# For exercises/tool, which compiles a learner's files and links them in place of a program's own.
$(call remember,$(B)/lists/learner,$(LEARNER))
$(call remember,$(B)/lists/link,$(LINK))
