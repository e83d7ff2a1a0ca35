// SPDX-License-Identifier: Apache-2.0

// What consul-template makes of templates. It reads a table such as ../functions.jsonl, of which the
// first column counts, and writes it with the results:
//
//	GOEXPERIMENT=nojsonv2 TZ=UTC go run . < old > new
//
// The table records the JSON encoder of Go 1.26, which that setting selects. The default encoder of
// Go 1.27 also accepts the maps that parseYAML returns. A row is a template and its result:
//
//	["{{ toUpper \"a\" }}","A"]
//	["{{ toUpper }}",null,"execute"]     or "parse": it fails, and when
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
	_ "unsafe"

	"github.com/Masterminds/sprig/v3"
	dep "github.com/hashicorp/consul-template/dependency"
	"github.com/hashicorp/consul-template/template"
)

// The library's clock.
//
//go:linkname now github.com/hashicorp/consul-template/template.now
var now func() time.Time

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// The answers that a rendering knows; test_functions.c has the same.
func world() *template.Brain {
	brain := template.NewBrain()
	brain.ForceSet("kv.list(app)", []*dep.KeyPair{
		{Path: "app/db/host", Key: "db/host", Value: "10.0.0.1"},
		{Path: "app/db/port", Key: "db/port", Value: "5432"},
		{Path: "app/empty", Key: "empty", Value: ""},
		{Path: "app/web/tls/cert", Key: "web/tls/cert", Value: "<pem>"},
	})
	brain.ForceSet("kv.list(clash)", []*dep.KeyPair{
		{Path: "clash/a", Key: "a", Value: "1"}, {Path: "clash/a/b", Key: "a/b", Value: "2"},
	})
	brain.ForceSet("kv.list(none)", []*dep.KeyPair{})
	service := func(id string, port int, meta map[string]string, tags ...string) *dep.HealthService {
		return &dep.HealthService{Node: "n1", NodeAddress: "10.0.0.9", ServiceMeta: meta, Name: "web",
			ID: id, Address: "10.0.0.1", Port: port, Status: "passing", Tags: append([]string{}, tags...)}
	}
	brain.ForceSet("health.service(web|passing)", []*dep.HealthService{
		service("a", 80, map[string]string{"version": "1.2", "shard": "7"}, "blue", "green"),
		service("b", 81, map[string]string{"version": "1.2"}, "blue"),
		service("c", 80, map[string]string{}),
	})
	nomad := func(id string, port int, tags ...string) *dep.NomadService {
		return &dep.NomadService{ID: id, Name: "api", Address: "10.0.0.2", Port: port, Tags: tags}
	}
	brain.ForceSet("nomad.service(api)", []*dep.NomadService{nomad("a", 9000, "blue"), nomad("b", 9001, "blue", "v2")})
	return brain
}

// Those of sprig's that consul-template leaves out and `-t` of Nomad's commands has.
func outside() map[string]any {
	all, kept := sprig.TxtFuncMap(), sprig.HermeticTxtFuncMap()
	left := map[string]any{}
	for name, f := range all {
		if _, ok := kept[name]; !ok {
			left["sprig_"+name] = f
		}
	}
	return left
}

func render(text string, brain *template.Brain) []any {
	t, err := template.NewTemplate(&template.NewTemplateInput{Contents: text, ExtFuncMap: outside(),
		FunctionDenylist: []string{"executeTemplate", "plugin", "writeToFile"}}) // as Nomad's clients have it
	must(err)
	result, err := t.Execute(&template.ExecuteInput{Brain: brain, Env: []string{"NAME=web", "EMPTY="}})
	if err != nil {
		return []any{text, nil, strings.SplitN(err.Error(), ":", 2)[0]}
	}
	if result.Missing.Len() > 0 {
		panic(text + ": asks for " + result.Missing.String())
	}
	return []any{text, string(result.Output)}
}

// Nanoseconds of one rendering, when those of the table take turns: -time TABLE TIMES.
func measure(path, times string) {
	table, err := os.ReadFile(path)
	must(err)
	n, err := strconv.Atoi(times)
	must(err)
	var texts []string
	for _, line := range strings.Split(strings.TrimSpace(string(table)), "\n") {
		var row []string
		must(json.Unmarshal([]byte(line), &row))
		texts = append(texts, row[0])
	}
	brain, began := world(), time.Now()
	for i := range n {
		if render(texts[i%len(texts)], brain)[1] == nil {
			panic(texts[i%len(texts)])
		}
	}
	fmt.Println(time.Since(began).Nanoseconds() / int64(n))
}

func main() {
	if len(os.Args) == 4 && os.Args[1] == "-time" {
		measure(os.Args[2], os.Args[3])
		return
	}
	stdout := os.Stdout
	os.Stdout = os.Stderr // where spew_dump writes
	brain := world()
	now = func() time.Time { return time.Date(2026, 2, 3, 4, 5, 6, 789012345, time.UTC) }
	in := bufio.NewScanner(os.Stdin)
	in.Buffer(nil, 1<<20)
	for in.Scan() {
		var row []any
		must(json.Unmarshal(in.Bytes(), &row))
		var b bytes.Buffer
		out := json.NewEncoder(&b)
		out.SetEscapeHTML(false)
		must(out.Encode(render(row[0].(string), brain)))
		stdout.Write(b.Bytes())
	}
	must(in.Err())
}
