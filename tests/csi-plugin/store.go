// SPDX-License-Identifier: Apache-2.0

// This file keeps the state that all instances share. Each object is a directory KIND/ID with
// "state.json" and "data". Writers hold the object's lock, and replace the state by a rename, so
// readers need no lock.

package main

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	volumes   = "volumes"
	snapshots = "snapshots"
	nodes     = "nodes"
)

type node struct {
	ID         string            `json:"id"`
	MaxVolumes int64             `json:"max_volumes"`
	Topology   map[string]string `json:"topology"`
}

type store struct {
	root string
}

// escapeID turns any ID into one path component. csi_storage.py has the same function.
func escapeID(id string) string {
	return strings.ReplaceAll(url.QueryEscape(id), ".", "%2E")
}

func (s store) statePath(kind, id string) string {
	return filepath.Join(s.root, kind, escapeID(id), "state.json")
}

func (s store) dataPath(kind, id string) string {
	return filepath.Join(s.root, kind, escapeID(id), "data")
}

func (s store) registerNode(n node) error {
	for _, name := range []string{volumes, snapshots, nodes, "locks", "faults", "tmp"} {
		if err := os.MkdirAll(filepath.Join(s.root, name), 0o755); err != nil {
			return err
		}
	}
	return s.withLock(nodes, n.ID, func() error { return s.saveObject(nodes, n.ID, n) })
}

func flockFile(file *os.File, operation int) error {
	for {
		if err := syscall.Flock(int(file.Fd()), operation); err != syscall.EINTR {
			return err
		}
	}
}

// withLock never removes the lock file, because another instance may be waiting for it.
func (s store) withLock(kind, id string, action func() error) error {
	path := filepath.Join(s.root, "locks", kind+"-"+escapeID(id))
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := flockFile(file, syscall.LOCK_EX); err != nil {
		return err
	}
	return action()
}

func isNotFound(err error) bool {
	return status.Code(err) == codes.NotFound
}

func (s store) loadObject(kind, id string, object any) error {
	text, err := os.ReadFile(s.statePath(kind, id))
	if os.IsNotExist(err) {
		return status.Errorf(codes.NotFound, "%s %q does not exist", strings.TrimSuffix(kind, "s"), id)
	} else if err != nil {
		return err
	}
	return json.Unmarshal(text, object)
}

func (s store) saveObject(kind, id string, object any) error {
	path := s.statePath(kind, id)
	text, err := json.Marshal(object)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(path+".new", text, 0o644); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

func (s store) deleteObject(kind, id string) error {
	path := s.statePath(kind, id)
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Dir(path))
}

// loadAll returns the objects of a kind in the order of their escaped IDs.
func loadAll[T any](s store, kind string) ([]*T, error) {
	entries, err := os.ReadDir(filepath.Join(s.root, kind))
	var objects []*T
	for _, entry := range entries {
		id, _ := url.QueryUnescape(entry.Name())
		object := new(T)
		if err := s.loadObject(kind, id, object); err == nil {
			objects = append(objects, object)
		} else if !isNotFound(err) {
			return nil, err
		}
	}
	return objects, err
}

// updateVolume calls change under the volume's lock, and saves the volume if that succeeds.
func (p *plugin) updateVolume(id string, change func(*volume) error) error {
	return p.store.withLock(volumes, id, func() error {
		v := &volume{}
		err := p.store.loadObject(volumes, id, v)
		if isNotFound(err) && !p.supports("create") {
			v = &volume{ID: id, Capacity: defaultCapacity, Implicit: true}
			err = makeDataDirectory(p.store.dataPath(volumes, id))
		}
		if err != nil {
			return err
		}
		if err := change(v); err != nil {
			return err
		}
		return p.store.saveObject(volumes, id, v)
	})
}
