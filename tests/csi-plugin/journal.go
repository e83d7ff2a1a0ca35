// SPDX-License-Identifier: Apache-2.0

// This file appends JSON lines to the files "calls" and "violations".

package main

import (
	"encoding/json"
	"log"
	"os"
	"path/filepath"
	"time"

	"google.golang.org/genproto/googleapis/rpc/code"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
)

type record map[string]any

type journal struct {
	root, node string
}

func unixSeconds(t time.Time) float64 {
	return float64(t.UnixMicro()) / 1e6
}

// appendRecord makes a single write, so the lines of several instances do not mix. An error ends
// the process, because a test could pass on an incomplete log.
func (j *journal) appendRecord(name string, r record) {
	r["node"] = j.node
	file, err := os.OpenFile(filepath.Join(j.root, name), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	defer file.Close()
	if err := json.NewEncoder(file).Encode(r); err != nil {
		log.Fatal(err)
	}
}

func (j *journal) logEvent(event string, r record) {
	r["event"], r["time"] = event, unixSeconds(time.Now())
	j.appendRecord("calls", r)
}

func describeCall(c *call) record {
	request, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(c.request)
	if err != nil {
		log.Fatal(err)
	}
	return record{"method": c.method, "request": json.RawMessage(request), "start": unixSeconds(c.start)}
}

func (j *journal) logCall(c *call, err error) {
	r := describeCall(c)
	r["code"], r["end"] = code.Code(status.Code(err)).String(), unixSeconds(time.Now())
	if err != nil {
		r["message"] = status.Convert(err).Message()
	}
	if c.forced {
		r["forced"] = true
	}
	if c.ctx.Err() != nil {
		r["abandoned"] = true
	}
	if _, broken := err.(violation); broken {
		j.appendRecord("violations", r)
	}
	j.appendRecord("calls", r)
}
