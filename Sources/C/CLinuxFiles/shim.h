/* Linux's calls for large files and for child processes, as Swift sees them.
 *
 * The C library declares most of them only for _GNU_SOURCE, which Swift does not set. Variadic functions and function-like macros are
 * missing, too. Each wrapper makes one of them callable and decides nothing. The manual pages name the errors.
 */
#pragma once

/* Types such as `struct stat` then belong to Glibc for every Swift file. Otherwise that depends on the order of the files. */
#pragma clang module import SwiftGlibc

#include <fcntl.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <spawn.h>
#include <stdint.h>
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

/* Copies within the kernel or within the file server; copy_file_range(2). */
static inline int64_t ovm_copy_file_range(int source, int target, int64_t offset, size_t length) {
    int64_t from = offset, to = offset;
    return syscall(SYS_copy_file_range, source, &from, target, &to, length, 0u);
}

/* The next data or the next hole, at `offset` or later; lseek(2). */
static inline int64_t ovm_next_data(int descriptor, int64_t offset) { return lseek(descriptor, offset, 3 /* SEEK_DATA */); }
static inline int64_t ovm_next_hole(int descriptor, int64_t offset) { return lseek(descriptor, offset, 4 /* SEEK_HOLE */); }

/* Begins to write changed pages to the disk; sync_file_range(2). */
static inline int ovm_begin_write(int descriptor, int64_t offset, int64_t length) {
    return (int)syscall(SYS_sync_file_range, descriptor, offset, length, 2u /* SYNC_FILE_RANGE_WRITE */);
}
/* Writes changed pages, and waits until the disk has them. */
static inline int ovm_finish_write(int descriptor, int64_t offset, int64_t length) {
    return (int)syscall(SYS_sync_file_range, descriptor, offset, length, 7u /* WAIT_BEFORE | WRITE | WAIT_AFTER */);
}

/* Gives a loop device the present size of its file; loop(4). */
static inline int ovm_grow_loop_device(int device) { return ioctl(device, LOOP_SET_CAPACITY, 0); }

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

/* Closes all files of the agent in a child, except the standard three; posix_spawn_file_actions_addclosefrom_np, glibc 2.34. */
extern int posix_spawn_file_actions_addclosefrom_np(posix_spawn_file_actions_t *actions, int from);
static inline int ovm_keep_files_from_child(posix_spawn_file_actions_t *actions) {
    return posix_spawn_file_actions_addclosefrom_np(actions, 3);
}
