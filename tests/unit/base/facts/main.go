// SPDX-License-Identifier: Apache-2.0

// Fills in the last column of regex.tsv with Go's result. Each row has three quoted strings: a
// pattern, a subject, and the subject after every match was replaced.
//
//	go run facts/main.go <regex.tsv >new.tsv
package main

import (
	"bufio"
	"fmt"
	"os"
	"regexp"
)

func main() {
	for rows := bufio.NewScanner(os.Stdin); rows.Scan(); {
		var pattern, subject string
		if _, err := fmt.Sscanf(rows.Text(), "%q %q", &pattern, &subject); err != nil {
			panic(err)
		}
		re, err := regexp.Compile(pattern)
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			continue
		}
		fmt.Printf("%+q\t%+q\t%+q\n", pattern, subject, re.ReplaceAllString(subject, "<$0|$1|$n>"))
	}
}
