// SPDX-License-Identifier: Apache-2.0

// This file has the controller calls that list volumes and snapshots.

package main

import (
	"context"
	"maps"
	"slices"
	"strconv"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// selectPage returns a page and the next token. A token is the index of its page's first entry.
func selectPage[T any](entries []T, token string, limit int32) ([]T, string, error) {
	if limit < 0 {
		return nil, "", violationf(codes.InvalidArgument, "max_entries is negative")
	}
	start, err := strconv.Atoi(token)
	if token != "" && (err != nil || start < 0 || start > len(entries)) {
		return nil, "", status.Errorf(codes.Aborted, "starting_token %q is invalid", token)
	}
	if end := start + int(limit); limit > 0 && end < len(entries) {
		return entries[start:end], strconv.Itoa(end), nil
	}
	return entries[start:], "", nil
}

func (p *plugin) ListVolumes(
	_ context.Context, r *csi.ListVolumesRequest,
) (*csi.ListVolumesResponse, error) {
	all, err := loadAll[volume](p.store, volumes)
	if err != nil {
		return nil, err
	}
	var entries []*csi.ListVolumesResponse_Entry
	for _, v := range all {
		entries = append(entries, &csi.ListVolumesResponse_Entry{
			Volume: v.toMessage(),
			Status: &csi.ListVolumesResponse_VolumeStatus{PublishedNodeIds: slices.Sorted(maps.Keys(v.Attachments))},
		})
	}
	page, next, err := selectPage(entries, r.StartingToken, r.MaxEntries)
	return &csi.ListVolumesResponse{Entries: page, NextToken: next}, err
}

func (p *plugin) ListSnapshots(
	_ context.Context, r *csi.ListSnapshotsRequest,
) (*csi.ListSnapshotsResponse, error) {
	all, err := loadAll[snapshot](p.store, snapshots)
	if err != nil {
		return nil, err
	}
	var entries []*csi.ListSnapshotsResponse_Entry
	for _, s := range all {
		if (r.SnapshotId == "" || r.SnapshotId == s.ID) &&
			(r.SourceVolumeId == "" || r.SourceVolumeId == s.Source) {
			entries = append(entries, &csi.ListSnapshotsResponse_Entry{Snapshot: s.toMessage()})
		}
	}
	page, next, err := selectPage(entries, r.StartingToken, r.MaxEntries)
	return &csi.ListSnapshotsResponse{Entries: page, NextToken: next}, err
}
