#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image. It installs the libraries and compiles the grader.
# The base image must have GCC 16 or Clang 22, or offer one as a package.
set -eu
command -v "${MAKE:=make}" >/dev/null || { apt-get update && apt-get install -y make; }
cd "${AUTOGRADER:-/autograder}/source"
xargs "$MAKE" <goals
