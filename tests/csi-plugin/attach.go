// SPDX-License-Identifier: Apache-2.0

// This file has the controller calls that attach volumes to nodes and detach them.

package main

import (
	"context"
	"strconv"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

func (p *plugin) loadNode(id string) (n node, err error) {
	if err = p.store.loadObject(nodes, id, &n); isNotFound(err) {
		err = violationf(codes.NotFound, "no instance has reported the node ID %q", id)
	}
	return n, err
}

func (p *plugin) checkVolumeLimit(n node, volumeID string) error {
	all, err := loadAll[volume](p.store, volumes)
	var others int64
	for _, v := range all {
		if _, attached := v.Attachments[n.ID]; attached && v.ID != volumeID {
			others++
		}
	}
	if others >= n.MaxVolumes {
		return status.Errorf(codes.ResourceExhausted, "%s already has %d volumes", n.ID, others)
	}
	return err
}

// attachTo gives each attachment its own publish_context, so an outdated one is detected.
func (v *volume) attachTo(n node, wanted access) error {
	if a, attached := v.Attachments[n.ID]; attached {
		if a.access != wanted {
			return violationf(codes.AlreadyExists, "the volume is already attached as %+v", a.access)
		}
		return nil
	}
	if err := v.checkNode(n, wanted); err != nil {
		return err
	}
	if v.Attachments == nil {
		v.Attachments = map[string]attachment{}
	}
	v.AttachCount++
	v.Attachments[n.ID] = attachment{wanted, map[string]string{
		"volume": v.ID, "node": n.ID, "attachment": strconv.Itoa(v.AttachCount),
	}}
	return nil
}

func (p *plugin) ControllerPublishVolume(
	_ context.Context, r *csi.ControllerPublishVolumeRequest,
) (*csi.ControllerPublishVolumeResponse, error) {
	if r.Readonly && !p.supports("readonly") {
		return nil, violationf(codes.InvalidArgument, "the plugin does not advertise PUBLISH_READONLY")
	}
	n, err := p.loadNode(r.NodeId)
	if err != nil {
		return nil, err
	}
	response := &csi.ControllerPublishVolumeResponse{}
	attach := func(v *volume) error {
		if err := v.acceptContext(r.VolumeContext); err != nil {
			return err
		}
		err := v.attachTo(n, newAccess(r.VolumeCapability, r.Readonly))
		response.PublishContext = v.Attachments[n.ID].Context
		return err
	}
	if n.MaxVolumes == 0 {
		return response, p.updateVolume(r.VolumeId, attach)
	}
	return response, p.store.withLock(nodes, n.ID, func() error {
		if err := p.checkVolumeLimit(n, r.VolumeId); err != nil {
			return err
		}
		return p.updateVolume(r.VolumeId, attach)
	})
}

// ControllerUnpublishVolume detaches the volume from all nodes if the request names none.
func (p *plugin) ControllerUnpublishVolume(
	ctx context.Context, r *csi.ControllerUnpublishVolumeRequest,
) (*csi.ControllerUnpublishVolumeResponse, error) {
	if r.NodeId != "" {
		if _, err := p.loadNode(r.NodeId); err != nil {
			return nil, err
		}
	}
	err := p.updateVolume(r.VolumeId, func(v *volume) error {
		for id := range v.Attachments {
			if r.NodeId != "" && r.NodeId != id {
				continue
			}
			delete(v.Attachments, id)
			if v.forgetMounts(id, "", "") {
				ctx.Value(callKey{}).(*call).forced = true
			}
		}
		return nil
	})
	if isNotFound(err) {
		err = nil
	}
	return &csi.ControllerUnpublishVolumeResponse{}, err
}
