#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image. It installs the libraries and compiles the grader.
set -eu
command -v "${MAKE:=make}" >/dev/null || { apt-get update && apt-get install -y make; }
cd "${AUTOGRADER:-/autograder}/source"
xargs "$MAKE" <goals
