// SPDX-License-Identifier: Apache-2.0

// This file has the controller calls that create and delete snapshots.

package main

import (
	"context"
	"time"

	"github.com/container-storage-interface/spec/lib/go/csi"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/timestamppb"
)

const snapshotPrefix = "snap-"

type snapshot struct {
	ID       string    `json:"id"`
	Source   string    `json:"source"`
	Capacity int64     `json:"capacity"`
	Created  time.Time `json:"created"`
}

func (s *snapshot) toMessage() *csi.Snapshot {
	return &csi.Snapshot{
		SnapshotId:     s.ID,
		SourceVolumeId: s.Source,
		SizeBytes:      s.Capacity,
		CreationTime:   timestamppb.New(s.Created),
		ReadyToUse:     true,
	}
}

func (p *plugin) CreateSnapshot(
	_ context.Context, r *csi.CreateSnapshotRequest,
) (*csi.CreateSnapshotResponse, error) {
	s := &snapshot{ID: snapshotPrefix + r.Name}
	err := p.store.withLock(snapshots, s.ID, func() error {
		if err := p.store.loadObject(snapshots, s.ID, s); !isNotFound(err) {
			return err
		}
		err := p.updateVolume(r.SourceVolumeId, func(v *volume) error {
			s.Source, s.Capacity, s.Created = v.ID, v.Capacity, time.Now()
			return copyTree(p.store.dataPath(volumes, v.ID), p.store.dataPath(snapshots, s.ID))
		})
		if err != nil {
			return err
		}
		return p.store.saveObject(snapshots, s.ID, s)
	})
	if err == nil && s.Source != r.SourceVolumeId {
		err = status.Errorf(codes.AlreadyExists, "snapshot %q exists with another source", r.Name)
	}
	return &csi.CreateSnapshotResponse{Snapshot: s.toMessage()}, err
}

func (p *plugin) DeleteSnapshot(
	_ context.Context, r *csi.DeleteSnapshotRequest,
) (*csi.DeleteSnapshotResponse, error) {
	return &csi.DeleteSnapshotResponse{}, p.store.withLock(snapshots, r.SnapshotId, func() error {
		return p.store.deleteObject(snapshots, r.SnapshotId)
	})
}
