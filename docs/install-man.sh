#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Called by `meson install`: program, directory of manual pages, date, version, emulator if any.
set -e
case "$2" in
/*) to=${DESTDIR:-}$2 ;;
*) to=$MESON_INSTALL_DESTDIR_PREFIX/$2 ;;
esac
mkdir -p "$to"
exec ${5:+"$5"} "$1" "$to" "$3" "$4"
