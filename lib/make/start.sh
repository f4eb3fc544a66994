#!/bin/sh
# The recipes of `make run` and `make node`. The first argument names one of the last three functions.
# MINE, ENGINE, PORT, NODES and ARGS are in the environment if the user has set them.

refuse() {
    echo "$*" >&2
    exit 1
}

# For MINE: exercises/tool links the learner's functions into the program, and prints assignments that say how to
# start it. Those of a cluster set BIN, DIR, ENGINE and NODES; those of a node set NODE_PROGRAM, DATA and ARGS,
# and for `make run` also CAIRN_CALLS (call_counts.h).
link_learners_code() {
    command -v python3 >/dev/null || sh lib/make/deps.sh install lib/deps >&2 || exit 1
    assignments=$(python3 -B exercises/tool "$@" MINE="$MINE") || exit 1
    eval "$assignments"
}

# make run. Without --port and --nodes, an existing cluster keeps its ports and its size.
cluster() {
    BIN=$1 DIR=$2
    [ -z "$MINE" ] || link_learners_code run ENGINE="$ENGINE" ${DIR:+"DIR=$DIR"}
    if grep -qs PLAIN=1 "$DIR/chapter"; then
        refuse "make run: $DIR holds the data of $(cat -- "$DIR/chapter"); choose another DIR"
    fi
    exec final/cli/run-cluster "$BIN/cairn" "$DIR" \
        ${PORT:+"--port=$PORT"} ${NODES:+"--nodes=$NODES"} ${ENGINE:+"--engine=$ENGINE"}
}

# make run CH=NN. The number is the one that was asked for, and the chapter the one whose node runs.
chapter() {
    number=$1 chapter=$2 dir=$3 port=$4 plain=$5
    case $number in
    '') refuse "make run: CH is one of $(cd chapters >/dev/null && echo [0-9][0-9]-*), or its number" ;;
    00) echo "There is no database yet: try make run CH=01. This chapter's program is make node CH=00."; exit ;;
    "${chapter%%-*}") ;;
    *) echo "Chapter $number adds no layer to chapter ${chapter%%-*}'s database." \
        "Its own program is make node CH=$number." >&2 ;;
    esac
    case $MINE in
    '') parent=data ;;
    red) parent=data/red ;;
    *) parent=data/mine ;;
    esac
    dir=${dir:-$parent/run/$number${plain:+-plain}}
    NODE_PROGRAM=$CAIRN_BUILD/$chapter/node
    [ -z "$MINE" ] || link_learners_code node CH="$chapter" ARGS=--data DIR="$dir" PLAIN="$plain"
    export CAIRN_CALLS
    exec chapters/run "$chapter" "$NODE_PROGRAM" "$dir" "$port" "$ENGINE" ${plain:+"$plain"}
}

# make node CH=NN. A chapter whose prompt needs several nodes starts them with its own script `run`.
node() {
    chapter=$1 NODE_PROGRAM=$2 DATA=$3
    shift 3
    [ -f "chapters/$chapter/node.c" ] ||
        refuse "make node: name a chapter, one of: $(echo chapters/*/node.c | sed 's|chapters/|CH=|g; s|/node.c||g')"
    if [ -n "$MINE" ]; then
        link_learners_code node CH="$chapter" ARGS="$ARGS"
        eval "set -- $ARGS"
    fi
    [ -x "chapters/$chapter/run" ] || exec "$NODE_PROGRAM" "$@"
    [ -z "$DATA" ] || export DATA
    NODE=$NODE_PROGRAM exec "chapters/$chapter/run" "$@"
}

"$@"
