// SPDX-License-Identifier: Apache-2.0

// This file creates and copies the contents of volumes and snapshots.

package main

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"
)

// blockFile is the file in a volume's data that stands in for its block device.
const blockFile = "block"

// makeDataDirectory makes a directory to which tasks of any user can write.
func makeDataDirectory(path string) error {
	if err := os.MkdirAll(path, 0o755); err != nil {
		return err
	}
	return os.Chmod(path, 0o777)
}

func resizeBlockFile(data string, size int64) error {
	file, err := os.OpenFile(filepath.Join(data, blockFile), os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := file.Chmod(0o666); err != nil {
		return err
	}
	return file.Truncate(size)
}

// copySparseFile skips holes, so that a large block volume needs neither time nor space.
func copySparseFile(from, to string, size int64) error {
	source, err := os.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := os.Create(to)
	if err != nil {
		return err
	}
	defer target.Close()
	for end := int64(0); ; {
		start, err := source.Seek(end, unix.SEEK_DATA)
		if errors.Is(err, unix.ENXIO) {
			return target.Truncate(size)
		} else if err != nil {
			return err
		}
		if end, err = source.Seek(start, unix.SEEK_HOLE); err != nil {
			return err
		}
		if _, err = target.Seek(start, io.SeekStart); err != nil {
			return err
		}
		if _, err = io.Copy(target, io.NewSectionReader(source, start, end-start)); err != nil {
			return err
		}
	}
}

func copyEntry(from, to string, info fs.FileInfo) (err error) {
	switch info.Mode().Type() {
	case fs.ModeDir:
		err = os.MkdirAll(to, 0o755)
	case 0:
		err = copySparseFile(from, to, info.Size())
	case fs.ModeSymlink:
		link, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(link, to)
	default:
		return nil // Sockets, pipes and devices hold no data.
	}
	if err != nil {
		return err
	}
	owner := info.Sys().(*syscall.Stat_t)
	if err := os.Chown(to, int(owner.Uid), int(owner.Gid)); err != nil {
		return err
	}
	return os.Chmod(to, info.Mode())
}

// copyTree keeps owners and modes, and replaces what an interrupted copy has left.
func copyTree(from, to string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	return filepath.Walk(from, func(path string, info fs.FileInfo, err error) error {
		if err == nil {
			err = copyEntry(path, to+path[len(from):], info)
		}
		if os.IsNotExist(err) && path != from {
			return nil // A task has removed the file during the copy.
		}
		return err
	})
}
