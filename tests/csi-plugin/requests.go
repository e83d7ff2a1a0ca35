// SPDX-License-Identifier: Apache-2.0

// This file has the rules that a request must follow whatever the state of its volume is.

package main

import (
	"path/filepath"
	"strings"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// methods gives the capability that each method needs, and its required fields.
var methods = map[string]struct{ capability, required string }{
	"CreateVolume":               {"create", "name volume_capabilities"},
	"DeleteVolume":               {"create", "volume_id"},
	"ValidateVolumeCapabilities": {"controller", "volume_id volume_capabilities"},
	"ControllerPublishVolume":    {"attach", "volume_id node_id volume_capability"},
	"ControllerUnpublishVolume":  {"attach", "volume_id"},
	"ControllerExpandVolume":     {"controller-expand", "volume_id capacity_range"},
	"ListVolumes":                {"list", ""},
	"CreateSnapshot":             {"snapshot", "name source_volume_id"},
	"DeleteSnapshot":             {"snapshot", "snapshot_id"},
	"ListSnapshots":              {"list-snapshots", ""},
	"NodeStageVolume":            {"stage", "volume_id staging_target_path volume_capability"},
	"NodeUnstageVolume":          {"stage", "volume_id staging_target_path"},
	"NodePublishVolume":          {"", "volume_id target_path volume_capability"},
	"NodeUnpublishVolume":        {"", "volume_id target_path"},
	"NodeExpandVolume":           {"node-expand", "volume_id volume_path"},
}

func (p *plugin) checkRequest(c *call) error {
	method, known := methods[c.method]
	if !known || !p.supports(method.capability) {
		return violationf(codes.Unimplemented, "the plugin does not advertise %s", c.method)
	}
	message := c.request.ProtoReflect()
	for _, name := range strings.Fields(method.required) {
		field := message.Descriptor().Fields().ByName(protoreflect.Name(name))
		if !message.Has(field) {
			return violationf(codes.InvalidArgument, "%s is missing", name)
		}
		if strings.HasSuffix(name, "_path") && !filepath.IsAbs(message.Get(field).String()) {
			return violationf(codes.InvalidArgument, "%s is not absolute", name)
		}
	}
	for _, capability := range requestedCapabilities(c.request) {
		if err := p.checkVolumeCapability(capability); err != nil {
			return err
		}
	}
	if request, ok := c.request.(interface{ GetCapacityRange() *csi.CapacityRange }); ok {
		return checkCapacityRange(request.GetCapacityRange())
	}
	return nil
}

func requestedCapabilities(request any) []*csi.VolumeCapability {
	switch request := request.(type) {
	case *csi.CreateVolumeRequest:
		return request.VolumeCapabilities
	case *csi.ValidateVolumeCapabilitiesRequest:
		return request.VolumeCapabilities
	case interface{ GetVolumeCapability() *csi.VolumeCapability }:
		if capability := request.GetVolumeCapability(); capability != nil {
			return []*csi.VolumeCapability{capability}
		}
	}
	return nil
}

func (p *plugin) checkVolumeCapability(capability *csi.VolumeCapability) error {
	mode := capability.GetAccessMode().GetMode()
	if capability.AccessType == nil || mode == csi.VolumeCapability_AccessMode_UNKNOWN {
		return violationf(codes.InvalidArgument, "access_type or access_mode is missing")
	}
	if mode >= csi.VolumeCapability_AccessMode_SINGLE_NODE_SINGLE_WRITER && !p.supports("multi-writer") {
		return violationf(codes.InvalidArgument, "the plugin does not advertise %s", mode)
	}
	return nil
}

func checkCapacityRange(r *csi.CapacityRange) error {
	switch {
	case r == nil:
		return nil
	case r.RequiredBytes == 0 && r.LimitBytes == 0:
		return violationf(codes.InvalidArgument, "capacity_range is empty")
	case r.RequiredBytes < 0 || !fitsRange(r.RequiredBytes, r):
		return violationf(codes.InvalidArgument, "capacity_range is negative or reversed")
	}
	return nil
}

func fitsRange(size int64, r *csi.CapacityRange) bool {
	return size >= r.GetRequiredBytes() && (r.GetLimitBytes() == 0 || size <= r.GetLimitBytes())
}
