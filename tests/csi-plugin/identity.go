// SPDX-License-Identifier: Apache-2.0

// This file has the calls that describe the plugin, and the names that -without accepts.

package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

var controllerCapabilities = map[csi.ControllerServiceCapability_RPC_Type]string{
	csi.ControllerServiceCapability_RPC_CREATE_DELETE_VOLUME:         "create",
	csi.ControllerServiceCapability_RPC_PUBLISH_UNPUBLISH_VOLUME:     "attach",
	csi.ControllerServiceCapability_RPC_PUBLISH_READONLY:             "readonly",
	csi.ControllerServiceCapability_RPC_LIST_VOLUMES:                 "list",
	csi.ControllerServiceCapability_RPC_LIST_VOLUMES_PUBLISHED_NODES: "list",
	csi.ControllerServiceCapability_RPC_CREATE_DELETE_SNAPSHOT:       "snapshot",
	csi.ControllerServiceCapability_RPC_LIST_SNAPSHOTS:               "list-snapshots",
	csi.ControllerServiceCapability_RPC_CLONE_VOLUME:                 "clone",
	csi.ControllerServiceCapability_RPC_EXPAND_VOLUME:                "controller-expand",
	csi.ControllerServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER:     "multi-writer",
}

var nodeCapabilities = map[csi.NodeServiceCapability_RPC_Type]string{
	csi.NodeServiceCapability_RPC_STAGE_UNSTAGE_VOLUME:     "stage",
	csi.NodeServiceCapability_RPC_EXPAND_VOLUME:            "node-expand",
	csi.NodeServiceCapability_RPC_SINGLE_NODE_MULTI_WRITER: "multi-writer",
}

// prerequisites lists every capability with those that it depends on.
var prerequisites = map[string][]string{
	"controller":        nil,
	"create":            {"controller"},
	"clone":             {"create"},
	"attach":            {"controller"},
	"readonly":          {"attach"},
	"list":              {"controller"},
	"snapshot":          {"controller"},
	"list-snapshots":    {"list", "snapshot"},
	"expand":            nil,
	"controller-expand": {"controller", "expand"},
	"node-expand":       {"expand"},
	"online":            {"expand"},
	"stage":             nil,
	"multi-writer":      nil,
}

func (p *plugin) dropCapabilities(list string) error {
	for _, name := range splitList(list) {
		if _, known := prerequisites[name]; !known {
			return fmt.Errorf("unknown capability %q", name)
		}
		p.without[name] = true
	}
	return nil
}

func (p *plugin) supports(capability string) bool {
	for _, other := range prerequisites[capability] {
		if !p.supports(other) {
			return false
		}
	}
	return !p.without[capability]
}

func (p *plugin) GetPluginInfo(
	context.Context, *csi.GetPluginInfoRequest,
) (*csi.GetPluginInfoResponse, error) {
	return &csi.GetPluginInfoResponse{Name: p.name, VendorVersion: "1.0.0"}, nil
}

func (p *plugin) Probe(
	context.Context, *csi.ProbeRequest,
) (*csi.ProbeResponse, error) {
	return &csi.ProbeResponse{Ready: wrapperspb.Bool(true)}, nil
}

func serviceCapability(kind csi.PluginCapability_Service_Type) *csi.PluginCapability {
	return &csi.PluginCapability{Type: &csi.PluginCapability_Service_{
		Service: &csi.PluginCapability_Service{Type: kind},
	}}
}

func (p *plugin) GetPluginCapabilities(
	context.Context, *csi.GetPluginCapabilitiesRequest,
) (*csi.GetPluginCapabilitiesResponse, error) {
	var list []*csi.PluginCapability
	if p.supports("controller") {
		list = append(list, serviceCapability(csi.PluginCapability_Service_CONTROLLER_SERVICE))
	}
	if len(p.node.Topology) > 0 {
		kind := csi.PluginCapability_Service_VOLUME_ACCESSIBILITY_CONSTRAINTS
		list = append(list, serviceCapability(kind))
	}
	if p.supports("expand") {
		kind := csi.PluginCapability_VolumeExpansion_OFFLINE
		if p.supports("online") {
			kind = csi.PluginCapability_VolumeExpansion_ONLINE
		}
		list = append(list, &csi.PluginCapability{Type: &csi.PluginCapability_VolumeExpansion_{
			VolumeExpansion: &csi.PluginCapability_VolumeExpansion{Type: kind},
		}})
	}
	return &csi.GetPluginCapabilitiesResponse{Capabilities: list}, nil
}

func (p *plugin) ControllerGetCapabilities(
	context.Context, *csi.ControllerGetCapabilitiesRequest,
) (*csi.ControllerGetCapabilitiesResponse, error) {
	if !p.supports("controller") {
		return nil, status.Error(codes.Unimplemented, "the plugin has no controller service")
	}
	var list []*csi.ControllerServiceCapability
	for _, kind := range slices.Sorted(maps.Keys(controllerCapabilities)) {
		if p.supports(controllerCapabilities[kind]) {
			rpc := &csi.ControllerServiceCapability_RPC{Type: kind}
			list = append(list, &csi.ControllerServiceCapability{
				Type: &csi.ControllerServiceCapability_Rpc{Rpc: rpc},
			})
		}
	}
	return &csi.ControllerGetCapabilitiesResponse{Capabilities: list}, nil
}

func (p *plugin) NodeGetCapabilities(
	context.Context, *csi.NodeGetCapabilitiesRequest,
) (*csi.NodeGetCapabilitiesResponse, error) {
	var list []*csi.NodeServiceCapability
	for _, kind := range slices.Sorted(maps.Keys(nodeCapabilities)) {
		if p.supports(nodeCapabilities[kind]) {
			rpc := &csi.NodeServiceCapability_RPC{Type: kind}
			list = append(list, &csi.NodeServiceCapability{
				Type: &csi.NodeServiceCapability_Rpc{Rpc: rpc},
			})
		}
	}
	return &csi.NodeGetCapabilitiesResponse{Capabilities: list}, nil
}

func (p *plugin) NodeGetInfo(
	context.Context, *csi.NodeGetInfoRequest,
) (*csi.NodeGetInfoResponse, error) {
	info := &csi.NodeGetInfoResponse{NodeId: p.node.ID, MaxVolumesPerNode: p.node.MaxVolumes}
	if len(p.node.Topology) > 0 {
		info.AccessibleTopology = &csi.Topology{Segments: p.node.Topology}
	}
	return info, nil
}
