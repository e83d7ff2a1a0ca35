#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
#
# The program of the tasks that write a ledger. ledger.py reads its lines.
#
#   task work REVISION SECONDS SIGNALS   works for that long, or with "hold" until ./release exists
#   task serve REVISION                  keeps writing a higher token to its ephemeral disk
#
# With SIGNALS=trap, the work exits with 0 when it is told to stop, as many programs do.
here=${0%/*}
mode=$1 revision=$2

# Each line is one write to a file in append mode, so the lines of several tasks do not mix.
record() {
    echo "$EPOCHREALTIME $1 $NOMAD_JOB_ID $NOMAD_ALLOC_INDEX $NOMAD_ALLOC_ID $revision $2" \
        >>"$here/$mode.log"
}

# The shell runs a trap at once only if it waits for a background process.
pause() {
    sleep "$1" &
    wait $! || exit 1
}

work() {
    [ "$2" != trap ] || trap 'exit 0' INT TERM
    record start "$1"
    if [ "$1" = hold ]; then
        until [ -e "$here/release" ]; do pause 0.5; done
    else
        pause "$1"
    fi
    record end -
}

# A token is a number and the allocation that wrote it. It is on the disk before it is recorded.
serve() {
    local file=$NOMAD_ALLOC_DIR/data/token token=-
    trap 'exit 0' INT TERM
    [ ! -e "$file" ] || token=$(<"$file")
    record found "$token"
    local number=${token%@*}
    while :; do
        number=$((${number/-/0} + 1))
        token=$number@$NOMAD_ALLOC_ID
        echo "$token" >"$file.new" && mv "$file.new" "$file" || exit 1
        record wrote "$token"
        pause 0.5
    done
}

"$mode" "${@:3}"
