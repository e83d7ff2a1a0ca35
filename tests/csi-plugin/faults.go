// SPDX-License-Identifier: Apache-2.0

// This file injects the faults that tests describe in the directory "faults".

package main

import (
	"encoding/json"
	"io"
	"log"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const holdPollInterval = 20 * time.Millisecond

type fault struct {
	Code     codes.Code `json:"code"`
	Message  string     `json:"message"`
	After    bool       `json:"after"`
	Hold     bool       `json:"hold"`
	DelayMS  int        `json:"delay_ms"`
	Crash    bool       `json:"crash"`
	Times    *int       `json:"times"`
	Volume   string     `json:"volume"`
	NotReady bool       `json:"not_ready"`
}

func (f *fault) matchesCall(c *call) bool {
	if request, ok := c.request.(*csi.CreateSnapshotRequest); ok && request.SourceVolumeId == f.Volume {
		return true
	}
	return f.Volume == "" || f.Volume == c.subject()
}

// claimFault returns the file's fault if it applies to the call, and counts that use. The count
// is written in place, because a rename could bring back a file that the test has just removed.
func claimFault(file *os.File, c *call) (*fault, error) {
	if err := flockFile(file, syscall.LOCK_EX); err != nil {
		return nil, err
	}
	defer flockFile(file, syscall.LOCK_UN)
	f := &fault{}
	decoder := json.NewDecoder(file)
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(f); err == io.EOF {
		return nil, nil // The file is still being written.
	} else if err != nil {
		return nil, err
	}
	if !f.matchesCall(c) || (f.Times != nil && *f.Times <= 0) {
		return nil, nil
	}
	if f.Times == nil {
		return f, nil
	}
	*f.Times--
	text, _ := json.Marshal(f)
	if _, err := file.WriteAt(text, 0); err != nil {
		return nil, err
	}
	return f, file.Truncate(int64(len(text)))
}

// waitForRemoval also returns when another file has replaced this one.
func waitForRemoval(file *os.File) {
	opened, _ := file.Stat()
	for {
		if current, err := os.Stat(file.Name()); err != nil || !os.SameFile(opened, current) {
			return
		}
		time.Sleep(holdPollInterval)
	}
}

// injectFault ignores the caller's cancellation, as a storage system would.
func (p *plugin) injectFault(f *fault, file *os.File, c *call) error {
	if f.Hold {
		p.journal.logEvent("hold", describeCall(c))
		waitForRemoval(file)
	}
	time.Sleep(time.Duration(f.DelayMS) * time.Millisecond)
	if f.Crash {
		p.journal.logEvent("crash", describeCall(c))
		log.Fatalf("injected crash in %s", c.method)
	}
	hasOtherEffect := f.Hold || f.DelayMS > 0 || f.NotReady
	if f.Code == codes.OK && (f.Message != "" || !hasOtherEffect) {
		f.Code = codes.Internal
	}
	if f.Message == "" {
		f.Message = "injected fault"
	}
	return status.Error(f.Code, f.Message)
}

func (p *plugin) applyFault(f *fault, file *os.File, c *call, handler grpc.UnaryHandler) (any, error) {
	if !f.After {
		if err := p.injectFault(f, file, c); err != nil {
			return nil, err
		}
	}
	response, err := handler(c.ctx, c.request)
	if probe, ok := response.(*csi.ProbeResponse); ok && f.NotReady {
		probe.Ready = wrapperspb.Bool(false)
	}
	if err == nil && f.After {
		err = p.injectFault(f, file, c)
	}
	return response, err
}

func (p *plugin) handleWithFault(c *call, handler grpc.UnaryHandler) (any, error) {
	for _, name := range []string{c.method + "@" + p.node.ID, c.method} {
		file, err := os.OpenFile(filepath.Join(p.store.root, "faults", name), os.O_RDWR, 0)
		if os.IsNotExist(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		defer file.Close()
		if f, err := claimFault(file, c); err != nil {
			return nil, violationf(codes.Internal, "the fault %s is unusable: %v", name, err)
		} else if f != nil {
			return p.applyFault(f, file, c, handler)
		}
	}
	return handler(c.ctx, c.request)
}
