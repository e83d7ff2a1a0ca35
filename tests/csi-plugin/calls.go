// SPDX-License-Identifier: Apache-2.0

// This file has the steps that all calls share: validation, overlap detection, faults and logging.

package main

import (
	"context"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// A cancellation can arrive this much later than the caller's next call on another connection.
const cancellationDelay = 100 * time.Millisecond

var unloggedMethods = map[string]bool{
	"Probe":                     true,
	"GetPluginInfo":             true,
	"GetPluginCapabilities":     true,
	"ControllerGetCapabilities": true,
	"NodeGetCapabilities":       true,
	"NodeGetInfo":               true,
}

type call struct {
	ctx     context.Context
	method  string
	request proto.Message
	start   time.Time
	forced  bool        // The call detached a volume that was still mounted.
	awaited atomic.Bool // The call has ended, and its caller was still waiting.
}

// callKey is the key of the *call in a handler's context.
type callKey struct{}

// subject returns the ID of the volume or snapshot that the call acts on, or "".
func (c *call) subject() string {
	switch request := c.request.(type) {
	case *csi.CreateVolumeRequest:
		return volumePrefix + request.Name
	case *csi.CreateSnapshotRequest:
		return snapshotPrefix + request.Name
	case *csi.DeleteSnapshotRequest:
		return request.SnapshotId
	case interface{ GetVolumeId() string }:
		return request.GetVolumeId()
	}
	return ""
}

func (c *call) isAbandoned() bool {
	select {
	case <-c.ctx.Done():
		return !c.awaited.Load()
	case <-time.After(cancellationDelay):
		return false
	}
}

type pendingCalls struct {
	bySubject sync.Map
}

// addCall refuses overlapping calls. The specification allows an overlap after the caller has
// crashed or timed out, so that is not a violation.
func (p *pendingCalls) addCall(c *call) error {
	value, busy := p.bySubject.LoadOrStore(c.subject(), c)
	if !busy {
		return nil
	}
	other := value.(*call)
	if other.isAbandoned() {
		return status.Errorf(codes.Aborted, "an abandoned %s is still pending", other.method)
	}
	return violationf(codes.Aborted, "the call overlaps with %s", other.method)
}

func (p *pendingCalls) removeCall(c *call) {
	c.awaited.Store(c.ctx.Err() == nil)
	p.bySubject.Delete(c.subject())
}

func (p *plugin) interceptCall(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (any, error) {
	c := &call{method: path.Base(info.FullMethod), request: request.(proto.Message), start: time.Now()}
	c.ctx = context.WithValue(ctx, callKey{}, c)
	if unloggedMethods[c.method] {
		return p.handleWithFault(c, handler)
	}
	response, err := p.handleChecked(c, handler)
	p.journal.logCall(c, err)
	return response, err
}

func (p *plugin) handleChecked(c *call, handler grpc.UnaryHandler) (any, error) {
	if err := p.checkRequest(c); err != nil {
		return nil, err
	}
	if c.subject() != "" {
		if err := p.pending.addCall(c); err != nil {
			return nil, err
		}
		defer p.pending.removeCall(c)
	}
	return p.handleWithFault(c, handler)
}
