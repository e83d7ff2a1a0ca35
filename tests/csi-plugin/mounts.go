// SPDX-License-Identifier: Apache-2.0

// This file makes and removes bind mounts.

package main

import (
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// isBound reports whether the source is mounted at the target.
func isBound(source, target string) bool {
	a, errA := os.Stat(source)
	b, errB := os.Stat(target)
	return errA == nil && errB == nil && os.SameFile(a, b)
}

// bindMount creates the target if necessary, as a directory or a file like the source.
func bindMount(source, target string) error {
	var err error
	if isDirectory(source) {
		err = unix.Mkdir(target, 0o755)
	} else {
		err = unix.Mknod(target, unix.S_IFREG|0o644, 0)
	}
	if err == nil || err == unix.EEXIST {
		err = unix.Mount(source, target, "", unix.MS_BIND, "")
	}
	return os.NewSyscallError("mount "+target, err)
}

// bindReadOnly goes through a temporary mount. A remount of the target would not propagate to
// other mount namespaces, so the target has to be read-only from the start.
func (s store) bindReadOnly(source, target string) error {
	directory, err := os.MkdirTemp(filepath.Join(s.root, "tmp"), "")
	if err != nil {
		return err
	}
	defer os.Remove(directory)
	temporary := filepath.Join(directory, "mount")
	defer os.Remove(temporary)
	if err := bindMount(source, temporary); err != nil {
		return err
	}
	defer unix.Unmount(temporary, unix.MNT_DETACH)
	if err := unix.Mount("", temporary, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY, ""); err != nil {
		return os.NewSyscallError("remount "+temporary, err)
	}
	return bindMount(temporary, target)
}

// unmountPath succeeds if nothing is mounted at the path, and fails if the mount is busy.
func unmountPath(path string) error {
	err := unix.Unmount(path, unix.UMOUNT_NOFOLLOW)
	if err == unix.EINVAL || err == unix.ENOENT {
		return nil
	}
	return os.NewSyscallError("umount "+path, err)
}
