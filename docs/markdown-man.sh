#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A Markdown page as a manual page: lowdown, name, section, one line, date, input, output. The
# page's title becomes the name line, and code is bold: man has no other font for it;
# cells are too narrow to be justified, and names are not hyphenated.
set -e
"$1" -s -Tman -M "title=$2" -M "section=$3" -M "date=$5" -o "$7" "$6"
name=$(printf '%s' "$2" | sed 's/-/\\\\-/g')
# lowdown 2 names the font \f(CR and puts a heading on the line of its .SH; lowdown 1 does neither.
# The "t" in the first line tells man to run tbl.
sed -i -e "1s/^\.\\\\\" /'\\\\\" t /" -e 's/\\fC\|\\f(CR/\\fB/g' -e 's/T{$/&\n.ad l\n.nh/' \
    -e "0,/^\.SH/{/^\.SH\$/N;/^\.SH/s/.*/.SH NAME\n$name \\\\- $4\n.SH DESCRIPTION/}" "$7"
