// SPDX-License-Identifier: Apache-2.0

// This file has the controller calls that create, validate, expand and delete volumes.

package main

import (
	"context"
	"maps"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// IDs differ from names, so a caller that confuses them fails.
	volumePrefix    = "vol-"
	defaultCapacity = 1 << 20
)

// chooseCapacity returns the required size, or else the limit, but at least the minimum.
func chooseCapacity(r *csi.CapacityRange, minimum int64) (int64, error) {
	size := r.GetRequiredBytes()
	if size == 0 {
		size = r.GetLimitBytes()
	}
	if size < minimum {
		size = minimum
	}
	if size == 0 {
		size = defaultCapacity
	}
	if !fitsRange(size, r) {
		return 0, status.Errorf(codes.OutOfRange, "the volume needs at least %d bytes", minimum)
	}
	return size, nil
}

func (v *volume) toMessage() *csi.Volume {
	message := &csi.Volume{VolumeId: v.ID, CapacityBytes: v.Capacity, VolumeContext: v.Context}
	if len(v.Topology) > 0 {
		message.AccessibleTopology = []*csi.Topology{{Segments: v.Topology}}
	}
	if v.SourceVolume != "" {
		message.ContentSource = &csi.VolumeContentSource{Type: &csi.VolumeContentSource_Volume{
			Volume: &csi.VolumeContentSource_VolumeSource{VolumeId: v.SourceVolume},
		}}
	} else if v.SourceSnapshot != "" {
		message.ContentSource = &csi.VolumeContentSource{Type: &csi.VolumeContentSource_Snapshot{
			Snapshot: &csi.VolumeContentSource_SnapshotSource{SnapshotId: v.SourceSnapshot},
		}}
	}
	return message
}

func (p *plugin) volumeFromRequest(r *csi.CreateVolumeRequest) (*volume, error) {
	v := &volume{
		ID:             volumePrefix + r.Name,
		Context:        map[string]string{"name": r.Name},
		SourceVolume:   r.VolumeContentSource.GetVolume().GetVolumeId(),
		SourceSnapshot: r.VolumeContentSource.GetSnapshot().GetSnapshotId(),
	}
	for key, value := range r.Parameters {
		v.Context[key] = value
	}
	required := r.AccessibilityRequirements
	if choices := append(required.GetPreferred(), required.GetRequisite()...); len(choices) > 0 {
		v.Topology = choices[0].Segments
	}
	switch {
	case required != nil && len(p.node.Topology) == 0:
		return nil, violationf(codes.InvalidArgument, "the plugin does not advertise topologies")
	case r.VolumeContentSource != nil && v.SourceVolume == "" && v.SourceSnapshot == "":
		return nil, violationf(codes.InvalidArgument, "volume_content_source is empty")
	case v.SourceVolume != "" && !p.supports("clone"), v.SourceSnapshot != "" && !p.supports("snapshot"):
		return nil, violationf(codes.InvalidArgument, "the plugin does not advertise this source")
	}
	return v, nil
}

// provisionVolume sets the capacity of a new volume and creates its data.
func (p *plugin) provisionVolume(v *volume, r *csi.CapacityRange) (err error) {
	kind, id := volumes, v.SourceVolume
	if id == "" {
		kind, id = snapshots, v.SourceSnapshot
	}
	var source struct{ Capacity int64 }
	if id != "" {
		if err = p.store.loadObject(kind, id, &source); err != nil {
			return err
		}
	}
	if v.Capacity, err = chooseCapacity(r, source.Capacity); err != nil {
		return err
	}
	if id == "" {
		return makeDataDirectory(p.store.dataPath(volumes, v.ID))
	}
	return copyTree(p.store.dataPath(kind, id), p.store.dataPath(volumes, v.ID))
}

func (p *plugin) CreateVolume(
	_ context.Context, r *csi.CreateVolumeRequest,
) (*csi.CreateVolumeResponse, error) {
	wanted, err := p.volumeFromRequest(r)
	if err != nil {
		return nil, err
	}
	v := &volume{}
	err = p.store.withLock(volumes, wanted.ID, func() error {
		if err := p.store.loadObject(volumes, wanted.ID, v); !isNotFound(err) {
			return err
		}
		v = wanted
		if err := p.provisionVolume(v, r.CapacityRange); err != nil {
			return err
		}
		return p.store.saveObject(volumes, v.ID, v)
	})
	if err != nil {
		return nil, err
	}
	if !fitsRange(v.Capacity, r.CapacityRange) ||
		!maps.Equal(v.Context, wanted.Context) || !maps.Equal(v.Topology, wanted.Topology) ||
		v.SourceVolume != wanted.SourceVolume || v.SourceSnapshot != wanted.SourceSnapshot {
		return nil, status.Errorf(codes.AlreadyExists, "volume %q exists with other properties", r.Name)
	}
	return &csi.CreateVolumeResponse{Volume: v.toMessage()}, nil
}

func (p *plugin) DeleteVolume(
	_ context.Context, r *csi.DeleteVolumeRequest,
) (*csi.DeleteVolumeResponse, error) {
	return &csi.DeleteVolumeResponse{}, p.store.withLock(volumes, r.VolumeId, func() error {
		var v volume
		if err := p.store.loadObject(volumes, r.VolumeId, &v); err != nil && !isNotFound(err) {
			return err
		}
		if v.isInUse() {
			return violationf(codes.FailedPrecondition, "the volume is in use")
		}
		return p.store.deleteObject(volumes, r.VolumeId)
	})
}

// A wrong context is not a violation in ValidateVolumeCapabilities, where it is a user's input.
func (p *plugin) ValidateVolumeCapabilities(
	_ context.Context, r *csi.ValidateVolumeCapabilitiesRequest,
) (*csi.ValidateVolumeCapabilitiesResponse, error) {
	response := &csi.ValidateVolumeCapabilitiesResponse{}
	return response, p.updateVolume(r.VolumeId, func(v *volume) error {
		if err := v.acceptContext(r.VolumeContext); err != nil {
			response.Message = err.Error()
			return nil
		}
		response.Confirmed = &csi.ValidateVolumeCapabilitiesResponse_Confirmed{
			VolumeContext:      r.VolumeContext,
			VolumeCapabilities: r.VolumeCapabilities,
			Parameters:         r.Parameters,
		}
		return nil
	})
}

func (p *plugin) ControllerExpandVolume(
	_ context.Context, r *csi.ControllerExpandVolumeRequest,
) (*csi.ControllerExpandVolumeResponse, error) {
	response := &csi.ControllerExpandVolumeResponse{NodeExpansionRequired: p.supports("node-expand")}
	return response, p.updateVolume(r.VolumeId, func(v *volume) error {
		size, err := chooseCapacity(r.CapacityRange, v.Capacity)
		if err != nil {
			return err
		}
		if size > v.Capacity && v.isInUse() && !p.supports("online") {
			return violationf(codes.FailedPrecondition, "the plugin expands only unused volumes")
		}
		v.Capacity, response.CapacityBytes = size, size
		return nil
	})
}
