// SPDX-License-Identifier: Apache-2.0

// This file has the node calls that stage, publish and expand volumes, and their opposites.

package main

import (
	"context"
	"maps"
	"os"
	"path/filepath"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
)

type mountRequest interface {
	GetVolumeContext() map[string]string
	GetPublishContext() map[string]string
}

// admitMount applies the rules that staging and publishing share, and records the mount.
func (p *plugin) admitMount(v *volume, r mountRequest, m mount) error {
	a, attached := v.Attachments[m.Node]
	if !attached && p.supports("attach") {
		return violationf(codes.FailedPrecondition, "the volume is not attached to %s", m.Node)
	}
	if given := r.GetPublishContext(); !maps.Equal(given, a.Context) {
		return violationf(codes.InvalidArgument, "publish_context is %v, not %v", given, a.Context)
	}
	if a.ReadOnly && m.isWriter() {
		return violationf(codes.FailedPrecondition, "the volume is attached read-only")
	}
	if err := v.acceptContext(r.GetVolumeContext()); err != nil {
		return err
	}
	if err := v.checkNode(p.node, m.access); err != nil {
		return err
	}
	return v.addMount(m)
}

func (p *plugin) NodeStageVolume(
	_ context.Context, r *csi.NodeStageVolumeRequest,
) (*csi.NodeStageVolumeResponse, error) {
	m := mount{newAccess(r.VolumeCapability, false), p.node.ID, staged, r.StagingTargetPath}
	if !isDirectory(m.Path) {
		return nil, violationf(codes.InvalidArgument, "the staging directory %s is missing", m.Path)
	}
	return &csi.NodeStageVolumeResponse{}, p.updateVolume(r.VolumeId, func(v *volume) error {
		if err := p.admitMount(v, r, m); err != nil {
			return err
		}
		if data := p.store.dataPath(volumes, v.ID); !isBound(data, m.Path) {
			return bindMount(data, m.Path)
		}
		return nil
	})
}

// checkStaged also requires the mount itself. A real plugin would publish the empty staging
// directory if the volume were not staged again after a reboot.
func (p *plugin) checkStaged(v *volume, path string) error {
	switch {
	case !p.supports("stage"):
		return nil
	case path == "":
		return violationf(codes.FailedPrecondition, "staging_target_path is missing")
	case v.findMount(p.node.ID, staged, path) == nil:
		return violationf(codes.FailedPrecondition, "the volume is not staged at %s", path)
	case !isBound(p.store.dataPath(volumes, v.ID), path):
		return violationf(codes.FailedPrecondition, "the staging mount at %s has vanished", path)
	}
	return nil
}

func (p *plugin) mountTarget(v *volume, m mount) error {
	data := p.store.dataPath(volumes, v.ID)
	source := data
	if m.Block {
		source = filepath.Join(data, blockFile)
	}
	if isBound(source, m.Path) {
		return nil
	}
	if m.Block {
		if err := resizeBlockFile(data, v.Capacity); err != nil {
			return err
		}
	}
	if m.ReadOnly {
		return p.store.bindReadOnly(source, m.Path)
	}
	return bindMount(source, m.Path)
}

func (p *plugin) NodePublishVolume(
	_ context.Context, r *csi.NodePublishVolumeRequest,
) (*csi.NodePublishVolumeResponse, error) {
	m := mount{newAccess(r.VolumeCapability, r.Readonly), p.node.ID, published, r.TargetPath}
	for _, flag := range r.VolumeCapability.GetMount().GetMountFlags() {
		m.ReadOnly = m.ReadOnly || flag == "ro"
	}
	if !isDirectory(filepath.Dir(filepath.Clean(m.Path))) {
		return nil, violationf(codes.InvalidArgument, "the parent of the target %s is missing", m.Path)
	}
	return &csi.NodePublishVolumeResponse{}, p.updateVolume(r.VolumeId, func(v *volume) error {
		if err := p.checkStaged(v, r.StagingTargetPath); err != nil {
			return err
		}
		if err := p.admitMount(v, r, m); err != nil {
			return err
		}
		return p.mountTarget(v, m)
	})
}

// undoMount needs neither a record of the mount nor the volume. A forced detach removes the
// record, and the volume can be deleted before the node returns.
func (p *plugin) undoMount(volumeID, kind, path string) error {
	err := p.updateVolume(volumeID, func(v *volume) error {
		recorded := v.forgetMounts(p.node.ID, kind, path)
		if m := v.findMount(p.node.ID, published, ""); recorded && kind == staged && m != nil {
			return violationf(codes.FailedPrecondition, "the volume is still published at %s", m.Path)
		}
		return unmountPath(path)
	})
	if isNotFound(err) {
		return unmountPath(path)
	}
	return err
}

func (p *plugin) NodeUnpublishVolume(
	_ context.Context, r *csi.NodeUnpublishVolumeRequest,
) (*csi.NodeUnpublishVolumeResponse, error) {
	if err := p.undoMount(r.VolumeId, published, r.TargetPath); err != nil {
		return nil, err
	}
	if err := os.Remove(r.TargetPath); err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	return &csi.NodeUnpublishVolumeResponse{}, nil
}

func (p *plugin) NodeUnstageVolume(
	_ context.Context, r *csi.NodeUnstageVolumeRequest,
) (*csi.NodeUnstageVolumeResponse, error) {
	return &csi.NodeUnstageVolumeResponse{}, p.undoMount(r.VolumeId, staged, r.StagingTargetPath)
}

func (p *plugin) NodeExpandVolume(
	_ context.Context, r *csi.NodeExpandVolumeRequest,
) (*csi.NodeExpandVolumeResponse, error) {
	response := &csi.NodeExpandVolumeResponse{}
	return response, p.updateVolume(r.VolumeId, func(v *volume) error {
		m := v.findMount(p.node.ID, "", r.VolumePath)
		if m == nil {
			return violationf(codes.FailedPrecondition, "the volume is not mounted at %s", r.VolumePath)
		}
		if required := r.CapacityRange.GetRequiredBytes(); required > v.Capacity {
			if p.supports("controller-expand") {
				return violationf(codes.OutOfRange, "the controller has provided only %d bytes", v.Capacity)
			}
			v.Capacity = required
		}
		response.CapacityBytes = v.Capacity
		if m.Block {
			return resizeBlockFile(p.store.dataPath(volumes, v.ID), v.Capacity)
		}
		return nil
	})
}
