/* Linux's calls for large files and for child processes, as Swift sees them.
 *
 * The C library declares most of them only for _GNU_SOURCE, which Swift does not set. Variadic functions and function-like macros are
 * missing, too. Each wrapper makes one of them callable and decides nothing. The manual pages name the errors.
 */
#pragma once

/* Types such as `struct stat` then belong to Glibc for every Swift file. Otherwise that depends on the order of the files. */
#pragma clang module import SwiftGlibc

#include <fcntl.h>
#include <linux/dm-ioctl.h>
#include <linux/fiemap.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <linux/stat.h>
#include <spawn.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Makes `target` share all blocks of `source`; ioctl_ficlone(2). */
static inline int ovm_clone_file(int target, int source) { return ioctl(target, FICLONE, source); }

/* Makes a part of `target` share the blocks of a part of `source`; ioctl_ficlonerange(2). */
static inline int ovm_clone_range(int target, int64_t to, int source, int64_t from, int64_t length) {
    struct file_clone_range range = {.src_fd = source, .src_offset = from, .src_length = length, .dest_offset = to};
    return ioctl(target, FICLONERANGE, &range);
}

/* A new file that is only in memory, and that no child process inherits; memfd_create(2) with MFD_CLOEXEC. */
static inline int ovm_memory_file(const char *name) { return syscall(SYS_memfd_create, name, 1u); }

/* Copies within the kernel or within the file server; copy_file_range(2). */
static inline int64_t ovm_copy_file_range(int source, int target, int64_t offset, size_t length) {
    int64_t from = offset, to = offset;
    return syscall(SYS_copy_file_range, source, &from, target, &to, length, 0u);
}

/* The next data or the next hole, at `offset` or later; lseek(2). */
static inline int64_t ovm_next_data(int descriptor, int64_t offset) { return lseek(descriptor, offset, 3 /* SEEK_DATA */); }
static inline int64_t ovm_next_hole(int descriptor, int64_t offset) { return lseek(descriptor, offset, 4 /* SEEK_HOLE */); }

/* Waits for the pages of a file that are on their way, and then begins to write the changed ones; sync_file_range(2). */
static inline int ovm_continue_write(int descriptor) {
    return (int)syscall(SYS_sync_file_range, descriptor, (int64_t)0, (int64_t)0, 3u /* WAIT_BEFORE | WRITE */);
}
/* Writes changed pages, and waits until the disk has them. */
static inline int ovm_finish_write(int descriptor, int64_t offset, int64_t length) {
    return (int)syscall(SYS_sync_file_range, descriptor, offset, length, 7u /* WAIT_BEFORE | WRITE | WAIT_AFTER */);
}

/* Gives a loop device the present size of its file; loop(4). */
static inline int ovm_grow_loop_device(int device) { return ioctl(device, LOOP_SET_CAPACITY, 0); }

/* The number of a loop device that is free now; loop(4). */
static inline int ovm_free_loop_device(void) {
    int control = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
    if (control < 0) return -1;
    int number = ioctl(control, LOOP_CTL_GET_FREE);
    close(control);
    return number;
}

/* Puts a loop device on a file, with direct I/O where that works, until its last user closes it; loop(4). */
static inline int ovm_attach_loop_device(int device, int file, uint64_t limit) {
    struct loop_config config = {
        .fd = file, .block_size = 512, .info = {.lo_sizelimit = limit, .lo_flags = LO_FLAGS_AUTOCLEAR | LO_FLAGS_DIRECT_IO}};
    return ioctl(device, LOOP_CONFIGURE, &config);
}

/* One request to the device mapper, with a table of at most one line; linux/dm-ioctl.h. The callers' texts fit their fields. */
static inline int ovm_mapper_call(
    unsigned long command, uint32_t flags, const char *name, const char *uuid, uint64_t sectors, const char *target, const char *words) {
    struct {
        struct dm_ioctl head;
        struct dm_target_spec line;
        char words[256];
    } request;
    memset(&request, 0, sizeof request);
    request.head.version[0] = DM_VERSION_MAJOR;
    request.head.data_size = sizeof request;
    request.head.data_start = sizeof request.head;
    request.head.target_count = sectors > 0;
    request.head.flags = flags;
    request.line.length = sectors;
    strncpy(request.head.name, name, sizeof request.head.name - 1);
    strncpy(request.head.uuid, uuid, sizeof request.head.uuid - 1);
    strncpy(request.line.target_type, target, sizeof request.line.target_type - 1);
    strncpy(request.words, words, sizeof request.words - 1);
    int control = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
    if (control < 0) return -1;
    int result = ioctl(control, command, &request);
    close(control);
    return result;
}
static inline int ovm_mapper_create(const char *name, const char *uuid) { return ovm_mapper_call(DM_DEV_CREATE, 0, name, uuid, 0, "", ""); }
static inline int ovm_mapper_load(const char *name, uint64_t sectors, const char *target, const char *words) {
    return ovm_mapper_call(DM_TABLE_LOAD, 0, name, "", sectors, target, words);
}
/* Waits for the requests that are under way, and switches to the loaded table. */
static inline int ovm_mapper_resume(const char *name) { return ovm_mapper_call(DM_DEV_SUSPEND, DM_SKIP_LOCKFS_FLAG, name, "", 0, "", ""); }
static inline int ovm_mapper_remove_when_closed(const char *name) {
    return ovm_mapper_call(DM_DEV_REMOVE, DM_DEFERRED_REMOVE, name, "", 0, "", "");
}

/* Makes a file without a name in a folder; O_TMPFILE of open(2). */
static inline int ovm_make_nameless(int folder) { return openat(folder, ".", __O_TMPFILE | O_RDWR | O_CLOEXEC, 0600); }

/* Gives such a file a name. `path` is its link in /proc; linkat(2). */
static inline int ovm_give_name(const char *path, int folder, const char *name) {
    return linkat(AT_FDCWD, path, folder, name, AT_SYMLINK_FOLLOW);
}

/* The ctime of a file in nanoseconds, past the cache of a network file system; statx(2). */
static inline int ovm_change_time(int descriptor, int64_t *time) {
    struct statx status;
    if (syscall(SYS_statx, descriptor, "", 0x3000 /* AT_EMPTY_PATH | AT_STATX_FORCE_SYNC */, STATX_CTIME, &status) != 0) return -1;
    *time = (int64_t)((uint64_t)status.stx_ctime.tv_sec * 1000000000u + status.stx_ctime.tv_nsec);
    return 0;
}

/* Writes the handle of an open file into 128 bytes, and returns its length; name_to_handle_at(2). */
static inline int ovm_file_handle(int descriptor, uint8_t *bytes) {
    struct {
        uint32_t length;
        int type;
        uint8_t bytes[128];
    } handle = {.length = 128};
    int mount;
    if (syscall(SYS_name_to_handle_at, descriptor, "", &handle, &mount, 0x1000 /* AT_EMPTY_PATH */) != 0) return -1;
    memcpy(bytes, handle.bytes, handle.length);
    return (int)handle.length;
}

/* 1 if the file is on XFS; fstatfs(2), whose answer begins with the type. */
static inline int ovm_is_on_xfs(int descriptor) {
    long status[32];
    return syscall(SYS_fstatfs, descriptor, status) == 0 && status[0] == 0x58465342;
}

/* Sets or clears the flag of `chattr +i`; ioctl_iflags(2). */
static inline int ovm_set_immutable(int descriptor, int is_on) {
    int flags = 0;
    if (ioctl(descriptor, FS_IOC_GETFLAGS, &flags) != 0) return -1;
    flags = is_on ? flags | FS_IMMUTABLE_FL : flags & ~FS_IMMUTABLE_FL;
    return ioctl(descriptor, FS_IOC_SETFLAGS, &flags);
}

/* Switches an open file to direct I/O; fcntl(2). */
static inline int ovm_bypass_cache(int descriptor) { return fcntl(descriptor, F_SETFL, __O_DIRECT); }

/* Renames a file, unless the new name exists; renameat2(2). */
static inline int ovm_rename_to_new(int folder, const char *name, int target, const char *other) {
    return (int)syscall(SYS_renameat2, folder, name, target, other, 1 /* RENAME_NOREPLACE */);
}

/* 1 if the file is on a share of SMB; fstatfs(2). */
static inline int ovm_is_on_smb(int descriptor) {
    long status[32];
    return syscall(SYS_fstatfs, descriptor, status) == 0 && (status[0] == 0xFE534D42 || status[0] == 0xFF534D42);
}

/* Switches off links, devices and setuid programs on a mount and on all mounts below it; mount_setattr(2), Linux 5.14. */
static inline int ovm_protect_mounts(const char *point) {
    uint64_t attributes[4] = {0x200006 /* MOUNT_ATTR_NOSYMFOLLOW | MOUNT_ATTR_NODEV | MOUNT_ATTR_NOSUID */};
    return (int)syscall(SYS_mount_setattr, AT_FDCWD, point, 0x8000 /* AT_RECURSIVE */, attributes, sizeof attributes);
}

/* Reads up to `count` extents of a file from the byte `start`, and returns their number. With a count of 0 it counts all; FS_IOC_FIEMAP. */
struct ovm_extent {
    int64_t start, place, length;
    uint32_t flags;
};
static inline int64_t ovm_extents(int descriptor, int64_t start, struct ovm_extent *extents, uint32_t count) {
    struct fiemap *map = calloc(1, sizeof(struct fiemap) + count * sizeof(struct fiemap_extent));
    if (!map) return -1;
    *map = (struct fiemap){.fm_start = start, .fm_length = FIEMAP_MAX_OFFSET - start, .fm_extent_count = count};
    int64_t found = ioctl(descriptor, FS_IOC_FIEMAP, map) == 0 ? (int64_t)map->fm_mapped_extents : -1;
    for (int64_t index = 0; index < found && index < count; index++) {
        struct fiemap_extent *one = &map->fm_extents[index];
        extents[index] = (struct ovm_extent){one->fe_logical, one->fe_physical, one->fe_length, one->fe_flags};
    }
    free(map);
    return found;
}

/* The size of a terminal in characters, or 0 if it is unknown; ioctl_tty(2). */
static inline int ovm_terminal_columns(int terminal) {
    struct winsize size;
    return ioctl(terminal, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}
static inline int ovm_terminal_rows(int terminal) {
    struct winsize size;
    return ioctl(terminal, TIOCGWINSZ, &size) == 0 ? size.ws_row : 0;
}

/* Sets the I/O class of the calling thread: 0 is the usual one, 3 is "idle"; ioprio_set(2). Child processes inherit it. */
static inline int ovm_set_io_class(int io_class) { return (int)syscall(SYS_ioprio_set, 1 /* IOPRIO_WHO_PROCESS */, 0, io_class << 13); }

/* Names the calling thread; prctl(2). */
static inline int ovm_name_thread(const char *name) { return (int)syscall(SYS_prctl, 15 /* PR_SET_NAME */, name, 0L, 0L, 0L); }

/* A pipe that no other child process inherits; pipe2(2). */
static inline int ovm_pipe(int ends[2]) { return (int)syscall(SYS_pipe2, ends, O_CLOEXEC); }

/* Sets the capacity of a pipe; fcntl(2). */
static inline int ovm_resize_pipe(int end, int bytes) { return fcntl(end, 1031 /* F_SETPIPE_SZ */, bytes); }

/* Closes all files of the agent in a child, except the standard three; posix_spawn_file_actions_addclosefrom_np, glibc 2.34. */
extern int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);
static inline int ovm_keep_files_from_child(posix_spawn_file_actions_t *actions) {
    return posix_spawn_file_actions_addclosefrom_np(actions, 3);
}
