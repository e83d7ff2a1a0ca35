// SPDX-License-Identifier: Apache-2.0

// This file has the state of a volume, and the rules about who may use it at the same time.

package main

import (
	"fmt"
	"maps"
	"strings"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// A violation is an error that a correct orchestrator never causes.
type violation struct {
	code    codes.Code
	message string
}

func (v violation) Error() string              { return v.message }
func (v violation) GRPCStatus() *status.Status { return status.New(v.code, v.message) }

func violationf(code codes.Code, format string, arguments ...any) error {
	return violation{code, fmt.Sprintf(format, arguments...)}
}

// An access describes how an attachment or a mount uses its volume.
type access struct {
	Mode     string `json:"mode"`
	Block    bool   `json:"block"`
	ReadOnly bool   `json:"readonly"`
}

func newAccess(capability *csi.VolumeCapability, readOnly bool) access {
	mode := capability.AccessMode.Mode.String()
	return access{mode, capability.GetBlock() != nil, readOnly || strings.HasSuffix(mode, "_READER_ONLY")}
}

func (a access) isSingleNode() bool {
	return strings.HasPrefix(a.Mode, "SINGLE_NODE_")
}

func (a access) isSingleWriter() bool {
	return !strings.HasSuffix(a.Mode, "_MULTI_WRITER")
}

type attachment struct {
	access
	Context map[string]string `json:"publish_context"`
}

const (
	staged    = "stage"
	published = "publish"
)

type mount struct {
	access
	Node string `json:"node"`
	Kind string `json:"kind"`
	Path string `json:"path"`
}

type volume struct {
	ID             string                `json:"id"`
	Capacity       int64                 `json:"capacity"`
	Context        map[string]string     `json:"volume_context"`
	Topology       map[string]string     `json:"topology"`
	SourceVolume   string                `json:"source_volume"`
	SourceSnapshot string                `json:"source_snapshot"`
	Implicit       bool                  `json:"implicit"` // The volume was created on first use.
	AttachCount    int                   `json:"attach_count"`
	Attachments    map[string]attachment `json:"attachments"` // The keys are node IDs.
	Mounts         []mount               `json:"mounts"`
}

func (v *volume) isInUse() bool {
	return len(v.Attachments) > 0 || len(v.Mounts) > 0
}

// findMount returns a mount of the node, or nil. An empty kind or path matches all.
func (v *volume) findMount(node, kind, path string) *mount {
	for i, m := range v.Mounts {
		if m.Node == node && (kind == "" || m.Kind == kind) && (path == "" || m.Path == path) {
			return &v.Mounts[i]
		}
	}
	return nil
}

// forgetMounts takes the arguments of findMount, and reports whether any mount matched.
func (v *volume) forgetMounts(node, kind, path string) bool {
	before := len(v.Mounts)
	for m := v.findMount(node, kind, path); m != nil; m = v.findMount(node, kind, path) {
		last := len(v.Mounts) - 1
		*m, v.Mounts = v.Mounts[last], v.Mounts[:last]
	}
	return len(v.Mounts) < before
}

// acceptContext lets the first user of an implicit volume define the context for the others.
func (v *volume) acceptContext(context map[string]string) error {
	if v.Implicit && !v.isInUse() {
		v.Context = context
	}
	if !maps.Equal(context, v.Context) {
		return violationf(codes.InvalidArgument, "volume_context is %v, not %v", context, v.Context)
	}
	return nil
}

// checkNode decides whether the node may use the volume beside those that already do.
func (v *volume) checkNode(n node, wanted access) error {
	if !containsAll(n.Topology, v.Topology) {
		return violationf(codes.FailedPrecondition, "%s is outside the topology %v", n.ID, v.Topology)
	}
	for other, a := range v.Attachments {
		if other != n.ID && (wanted.isSingleNode() || a.isSingleNode()) {
			return violationf(codes.FailedPrecondition, "the single-node volume is attached to %s", other)
		}
	}
	for _, m := range v.Mounts {
		if m.Node != n.ID && (wanted.isSingleNode() || m.isSingleNode()) {
			return violationf(codes.FailedPrecondition, "the single-node volume is mounted on %s", m.Node)
		}
	}
	return nil
}

// addMount records a mount, unless it is recorded already or conflicts with another.
func (v *volume) addMount(wanted mount) error {
	if m := v.findMount(wanted.Node, "", wanted.Path); m != nil {
		if *m != wanted {
			return violationf(codes.AlreadyExists, "the path is already mounted as %+v", m.access)
		}
		return nil
	}
	for _, m := range v.Mounts {
		if m.Kind == staged && wanted.Kind == staged && m.Node == wanted.Node {
			return violationf(codes.FailedPrecondition, "the volume is already staged at %s", m.Path)
		}
		if m.isWriter() && wanted.isWriter() && (m.isSingleWriter() || wanted.isSingleWriter()) {
			return violationf(codes.FailedPrecondition,
				"the single-writer volume has a writer on %s at %s", m.Node, m.Path)
		}
	}
	v.Mounts = append(v.Mounts, wanted)
	return nil
}

func (m mount) isWriter() bool {
	return m.Kind == published && !m.ReadOnly
}
