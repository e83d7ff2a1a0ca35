// SPDX-License-Identifier: Apache-2.0

// Prints launches.tsv: what Nomad's cron library makes of 1,200 expressions. A row is expression,
// zone, a time, and the seconds from each launch to the next; "never" ends it, "refused" is all of it.
//
//	go run -mod=mod . >../launches.tsv
package main

import (
	"fmt"
	"math/rand"
	"strings"
	"time"

	"github.com/hashicorp/cronexpr"
)

var dice = rand.New(rand.NewSource(1))

func pick(words string) string {
	all := strings.Fields(words)
	return all[dice.Intn(len(all))]
}

// stars: in how many of ten cases it is "*".
func field(min, max, stars int, special string) string {
	a := min + dice.Intn(max-min+1)
	b, step := a+dice.Intn(max-a+1), 1+dice.Intn(6)
	if dice.Intn(10) < stars {
		return "*"
	}
	if dice.Intn(100) == 0 {
		return pick("61 x */0 1- -1 1/ 3#6 */3000")
	}
	if dice.Intn(3) == 0 {
		return pick(special)
	}
	return pick(fmt.Sprintf("%[1]d %02[1]d %[1]d-%[2]d %[1]d,%[2]d */%[3]d %[1]d/%[3]d %[1]d-%[2]d/%[3]d", a, b, step))
}

func expression() string {
	if dice.Intn(30) == 0 {
		return pick("@hourly @daily @weekly @monthly @yearly @annually @reboot")
	}
	all := []string{
		field(0, 59, 1, "0 */15"), field(0, 59, 1, "0 30 */20"), field(0, 23, 3, "0 1 2 3 1-3"),
		field(1, 31, 6, "? L LW 1W 15w 30W 31W 1,L 29"), field(1, 12, 7, "JAN feb Mar-Oct june,DEC"),
		// The library takes a weekday such as 03 for Sunday.
		strings.TrimPrefix(field(1, 6, 6, "? 00 7 SUN mon-fri saturday 5L 7l 1#1 FRI#5 00-6 sun-3,6"), "0"),
		field(2020, 2025, 8, "2024 2019"),
	}
	return strings.Join([][]string{all, all[1:], all[1:6], all[1:6]}[dice.Intn(4)], " ")
}

// Times are of the past, whose rules no later tzdata changes.
func main() {
	for i := 0; i < 1200; i++ {
		text := expression()
		zone, _ := time.LoadLocation(pick("UTC Europe/Berlin Europe/London America/New_York Australia/Sydney Asia/Kolkata"))
		at := time.Unix(1420070400+dice.Int63n(5*365*86400), 0).In(zone)
		if _, change := at.ZoneBounds(); i%2 == 0 && !change.IsZero() {
			at = change.Add(-time.Duration(dice.Intn(9000)) * time.Second)
		}
		fmt.Printf("%s\t%s\t%d\t", text, zone, at.Unix())
		parsed, err := cronexpr.Parse(text)
		var steps []string
		for err == nil && len(steps) < 6 {
			next := parsed.Next(at)
			if next.IsZero() {
				steps = append(steps, "never")
			}
			if next.IsZero() || (next.Year() > 2025 && len(steps) > 0) {
				break
			}
			steps, at = append(steps, fmt.Sprint(next.Unix()-at.Unix())), next
		}
		if err != nil {
			steps = []string{"refused"}
		}
		fmt.Println(strings.Join(steps, " "))
	}
}
