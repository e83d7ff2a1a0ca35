// SPDX-License-Identifier: Apache-2.0
#include "helper/volume.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/btrfs_tree.h>
#include <linux/dqblk_xfs.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <linux/quota.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include "helper/subdir.h"

#define SECTOR 512 /* The unit of quota values, in bytes. */

static int project_quotactl(int fd, int command, uint32_t project, void *data)
{
    return syscall(SYS_quotactl_fd, fd, QCMD(command, PRJQUOTA), project, data) < 0 ? -errno : 0;
}

/* ---- ext4 and XFS ---- */

static int check_project(int fd, const struct helper_volume *v, struct err *err)
{
    struct fsxattr attr;
    struct fs_quota_stat state = {.qs_version = FS_QSTAT_VERSION};
    int r = project_quotactl(fd, Q_XGETQSTAT, 0, &state);
    if (r < 0 || !(state.qs_flags & FS_QUOTA_PDQ_ENFD))
        return err_set(err, -EOPNOTSUPP,
                       "the file system of %s has no project quota: it has to be mounted with "
                       "\"prjquota\"",
                       v->base);
    if (ioctl(fd, FS_IOC_FSGETXATTR, &attr) < 0)
        return err_errno(err, -errno, "%s/%s", v->base, v->path);
    return !v->project || attr.fsx_projid != v->project
               ? err_set(err, -EINVAL, "%s/%s is of project %u, not %lld", v->base, v->path,
                         attr.fsx_projid, (long long)v->project)
               : 0;
}

static int limit_project(int fd, const struct helper_volume *v, int64_t *ret_used, struct err *err)
{
    const uint32_t id = (uint32_t)v->project;
    struct fs_disk_quota q = {0};
    int r = check_project(fd, v, err);
    if (r < 0)
        return r;
    r = project_quotactl(fd, Q_XGETQUOTA, id, &q);
    if (r < 0 && r != -ENOENT) /* -ENOENT means that the project has no usage yet. */
        return err_errno(err, r, "quota of project %u", id);
    *ret_used = (int64_t)q.d_bcount * SECTOR;
    if (v->fresh && q.d_icount > 1)
        return err_set(err, -EEXIST, "project %u is in use", id);
    if (v->bytes < 0)
        return 0;
    q = (struct fs_disk_quota){.d_version = FS_DQUOT_VERSION,
                               .d_flags = FS_PROJ_QUOTA,
                               .d_fieldmask = FS_DQ_BHARD | FS_DQ_BSOFT,
                               .d_id = id,
                               .d_blk_hardlimit = (uint64_t)(v->bytes + SECTOR - 1) / SECTOR};
    q.d_blk_softlimit = q.d_blk_hardlimit;
    r = project_quotactl(fd, Q_XSETQLIM, id, &q);
    return r < 0 ? err_errno(err, r, "quota of project %u", id) : 0;
}

/* ---- btrfs ---- */

/* Gets the referenced bytes of the subvolume's quota group. */
static int subvolume_used(int fd, int64_t *ret)
{
    struct btrfs_ioctl_ino_lookup_args self = {.objectid = BTRFS_FIRST_FREE_OBJECTID};
    struct btrfs_ioctl_search_args s = {.key = {.tree_id = BTRFS_QUOTA_TREE_OBJECTID,
                                                .min_type = BTRFS_QGROUP_INFO_KEY,
                                                .max_type = BTRFS_QGROUP_INFO_KEY,
                                                .max_transid = UINT64_MAX,
                                                .nr_items = 1}};
    struct btrfs_qgroup_info_item info;
    if (ioctl(fd, BTRFS_IOC_INO_LOOKUP, &self) < 0)
        return -errno;
    s.key.min_offset = s.key.max_offset = self.treeid;
    if (ioctl(fd, BTRFS_IOC_TREE_SEARCH, &s) < 0)
        return -errno;
    if (s.key.nr_items != 1)
        return -ENOENT;
    memcpy(&info, s.buf + sizeof(struct btrfs_ioctl_search_header), sizeof(info));
    *ret = (int64_t)le64toh(info.rfer);
    return 0;
}

static int limit_subvolume(int fd, const struct helper_volume *v, int64_t *ret_used,
                           struct err *err)
{
    struct stat st;
    struct btrfs_ioctl_qgroup_limit_args limit = {
        .lim = {.flags = BTRFS_QGROUP_LIMIT_MAX_RFER,
                .max_rfer = v->bytes ? (uint64_t)v->bytes : UINT64_MAX}};
    if (v->project || fstat(fd, &st) < 0 || st.st_ino != BTRFS_FIRST_FREE_OBJECTID)
        return err_set(err, -EINVAL, "%s/%s is no subvolume", v->base, v->path);
    if (v->bytes >= 0 && ioctl(fd, BTRFS_IOC_QGROUP_LIMIT, &limit) < 0)
        return errno == ENOTCONN || errno == EINVAL
                   ? err_set(err, -EOPNOTSUPP,
                             "quotas are not enabled: \"btrfs quota enable %s\" does it", v->base)
                   : err_errno(err, -errno, "quota of %s/%s", v->base, v->path);
    if (subvolume_used(fd, ret_used) < 0)
        *ret_used = -1; /* without quotas nothing is counted */
    return 0;
}

int volume_limit(const struct helper_volume *v, int64_t *ret_used, struct err *err)
{
    struct statfs fs;
    cleanup_fd int fd = subdir_open(v->base, v->path, O_RDONLY);
    if (fd < 0 || fstatfs(fd, &fs) < 0)
        return err_errno(err, fd < 0 ? fd : -errno, "%s/%s", v->base, v->path);
    return fs.f_type == BTRFS_SUPER_MAGIC ? limit_subvolume(fd, v, ret_used, err)
                                          : limit_project(fd, v, ret_used, err);
}
