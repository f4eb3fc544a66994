# The simulator's folders and the flags for a learner's files, in the course and in the handout.
PROJECT_SIM   := chapters/06-simulation/src chapters/06-simulation/src/extras
PROJECT_FLAGS := -Og -Wall -Wextra -Wno-unused-parameter -Werror=implicit-function-declaration \
  -Werror=return-type -Werror=incompatible-pointer-types -Werror=int-conversion
