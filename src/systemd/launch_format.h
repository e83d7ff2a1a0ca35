// SPDX-License-Identifier: Apache-2.0
/* What the launcher reads from descriptor 0: this header in host byte order, then `size` bytes of
 * NUL-terminated texts:
 *   cwd, path, root, then n_mounts times (kind, source, target), argc arguments, envc variables
 * Empty cwd: stay; empty path: argv[0], looked up in the task's own PATH unless it has a '/'.
 * A sandbox with an empty root gets a new, read-only root directory in memory. */
#pragma once
#include <stdint.h>

#define LAUNCHER_NAME "nomad-launcher"
#define LAUNCH_MAGIC 0x32434c4eU /* "NLC2" */
#define LAUNCH_MAX_SIZE (64U << 20)

struct launch_header {
    uint32_t magic, size, flags, n_mounts, argc, envc;
    uint64_t
        caps; /* LAUNCH_FLAG_SANDBOX and _JOIN: bits by capability number, what the task keeps */
};

enum launch_flags {
    LAUNCH_FLAG_RESET_SIGNALS = 1 << 0, /* all signals default and unblocked, umask 022 */
    LAUNCH_FLAG_SANDBOX = 1 << 1,       /* `root` becomes "/", with /proc, /dev and the mounts */
    LAUNCH_FLAG_OWN_PIDS = 1 << 2,      /* ... and a PID namespace, whose first process it is */
    LAUNCH_FLAG_OWN_IPC = 1 << 3,
    LAUNCH_FLAG_SESSION = 1 << 4,    /* descriptor 1 is a socket to the agent, for what follows */
    LAUNCH_FLAG_JOIN = 1 << 5,       /* a task's namespaces come over it */
    LAUNCH_FLAG_TERMINAL = 1 << 6,   /* a terminal's master goes over it, else three pipes' ends */
    LAUNCH_FLAG_MORE_FILES = 1 << 7, /* LAUNCH_FILES may be open, if the hard limit allows */
    LAUNCH_FLAG_KEEP_PROJECTS = 1 << 8, /* files stay in the project that counts them */
    LAUNCH_FLAG_KEEP_INPUT = 1 << 9,    /* the program reads descriptor 0 after the command */
    LAUNCH_FLAG_RAW_TERMINAL = 1 << 10, /* The terminal neither echoes nor edits its input. */
    /* Descriptor 1 is a socket, which delivers the task's stdout and then its listening sockets. */
    LAUNCH_FLAG_SOCKETS = 1 << 11,
    /* The mounts are added to the host's file system. Their kinds are LAUNCH_MOUNT_WRITE, _READ and
     * _HIDE, and their sources must exist. The launcher then sends READY=1 to systemd. */
    LAUNCH_FLAG_HOST_VIEW = 1 << 12,
};

#define LAUNCH_FILES 65536 /* what tasks of Nomad's package inherit */

/* Over the socket, each a text with a descriptor (relay/fd_pass.h): as many namespaces, named as in
 * /proc/PID/ns, "pid" first; and back one of these, or three. */
#define LAUNCH_NAMESPACES 4
#define LAUNCH_STREAM_TERMINAL "terminal"
#define LAUNCH_STREAM_IN "stdin"
#define LAUNCH_STREAM_OUT "stdout"
#define LAUNCH_STREAM_ERR "stderr"

/* Kinds of a mount; its target is a path in the new root. */
#define LAUNCH_MOUNT_READ "r" /* left out where the host has no such source */
/* The same, but the task reads only what everybody may read, or its own user and group, whatever
 * its capabilities, where the file system knows how to. */
#define LAUNCH_MOUNT_PUBLIC "p"
/* A read-only file in a LAUNCH_MOUNT_PUBLIC directory. It stays when the host replaces its own. */
#define LAUNCH_MOUNT_OWN_FILE "f"
#define LAUNCH_MOUNT_WRITE "w"
#define LAUNCH_MOUNT_DEVICE "d" /* a device file that works there */
/* A new device file below /dev that belongs to the task's user. The source has its type and mode in
 * octal, a space and its device number. */
#define LAUNCH_MOUNT_NODE "n"
/* This kind has no source, and hides a path in earlier read-only mounts. */
#define LAUNCH_MOUNT_HIDE "h"
/* With LAUNCH_FLAG_HOST_VIEW, a kind may end in this text. The mount point is then looked up and
 * created with the permissions of the task's user. */
#define LAUNCH_MOUNT_AS_USER "u"
/* A volume (systemd/volume_open.h), and behind that letter any of the others. */
#define LAUNCH_MOUNT_VOLUME "v"
#define LAUNCH_VOLUME_READ 'r'
#define LAUNCH_VOLUME_HEAR 's'  /* what the host mounts below it later appears there, too */
#define LAUNCH_VOLUME_SHARE 'b' /* ... and the other way round */
/* A kind may end in this character and "uid:gid". Where the file system can map owners, the task
 * sees the files of that owner as its own, and the files that it creates get that owner. */
#define LAUNCH_MOUNT_OWNER '='

/* What the launcher needs to make a sandbox, and gives up before the task runs: chown... see
 * capabilities(7): dac_override, setpcap, sys_chroot, sys_admin. */
#define LAUNCH_LENT_CAPS (1ULL << 1 | 1ULL << 8 | 1ULL << 18 | 1ULL << 21)
#define LAUNCH_NODE_CAPS (1ULL << 27) /* LAUNCH_MOUNT_NODE needs mknod in addition. */
/* LAUNCH_MOUNT_OWNER needs setgid, setuid and setfcap in addition. */
#define LAUNCH_OWNER_CAPS (1ULL << 6 | 1ULL << 7 | 1ULL << 31)
/* LAUNCH_FLAG_HOST_VIEW needs dac_override, setgid, setuid and sys_admin. */
#define LAUNCH_HOST_VIEW_CAPS (1ULL << 1 | 1ULL << 6 | 1ULL << 7 | 1ULL << 21)

/* On failure the launcher moves the read position of descriptor 0, which the agent shares, to here.
 * If the program is for another architecture, it adds the program's ELF machine number. */
#define LAUNCH_FAILED_POSITION (1LL << 40)

/* Exit statuses that mean "the task never ran"; one line on stderr says why. systemd's own (200 and
 * up) end before them. */
enum launch_status {
    LAUNCH_EXIT_SANDBOX = 246,
    LAUNCH_EXIT_BAD_INPUT = 247,
    LAUNCH_EXIT_CHDIR = 248,
    LAUNCH_EXIT_NOT_FOUND = 249, /* ENOENT */
    LAUNCH_EXIT_EXEC = 250,      /* EACCES, ENOEXEC, ... */
    LAUNCH_EXIT_DRIVER = 251,    /* of a driver's own program; the unit's status text says why */
};
