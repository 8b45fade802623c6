// A library for LD_PRELOAD that makes storage slow, or lets it hang as a hard NFS mount does.
//
// Each sync takes 400 ms longer while the file in SLOW_DISK exists. A call for a file below SHARES waits while the file in SHARES_HANG
// exists. The call then goes on, so a write can arrive late. The file in MAIN_HANGS does the same for the share `main` alone.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define NEXT(name) ((__typeof__(&name))dlsym(RTLD_NEXT, #name))

static int is_on(const char *variable) {
    const char *path = getenv(variable);
    int former = errno;
    int exists = path && access(path, F_OK) == 0;
    errno = former;
    return exists;
}

static void await_share(int file, const char *path) {
    if (!is_on("SHARES_HANG") && !is_on("MAIN_HANGS")) return;
    char link[32], target[PATH_MAX] = "";
    if (path[0] != '/') {
        snprintf(link, sizeof link, "/proc/self/fd/%d", file);
        if (readlink(link, target, sizeof target - 1) < 0) return;
        path = target;
    }
    const char *shares = getenv("SHARES");
    if (strncmp(path, shares, strlen(shares)) != 0) return;
    int is_main = strncmp(path + strlen(shares), "main", 4) == 0;
    while (is_on("SHARES_HANG") || (is_main && is_on("MAIN_HANGS"))) usleep(20000);
}

static void await_sync(int file) {
    await_share(file, "");
    if (is_on("SLOW_DISK")) usleep(400000);
}

#define WRAP(type, name, parameters, arguments, before) \
    type name parameters {                              \
        static __typeof__(&name) _Atomic next;          \
        if (!next) next = NEXT(name);                   \
        before;                                         \
        return (*next)arguments;                        \
    }

// Only a call that creates a file has a mode.
#define AWAIT_OPEN(folder)                                                                      \
    va_list rest;                                                                               \
    va_start(rest, flags);                                                                      \
    int mode = (flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE ? va_arg(rest, int) : 0;   \
    va_end(rest);                                                                               \
    await_share(folder, path)

WRAP(int, open, (const char *path, int flags, ...), (path, flags, mode), AWAIT_OPEN(AT_FDCWD))
WRAP(int, openat, (int folder, const char *path, int flags, ...), (folder, path, flags, mode), AWAIT_OPEN(folder))
WRAP(int, stat, (const char *path, struct stat *status), (path, status), await_share(AT_FDCWD, path))
WRAP(int, lstat, (const char *path, struct stat *status), (path, status), await_share(AT_FDCWD, path))
WRAP(int, statvfs, (const char *path, struct statvfs *status), (path, status), await_share(AT_FDCWD, path))
WRAP(int, fstatvfs, (int file, struct statvfs *status), (file, status), await_share(file, ""))
WRAP(ssize_t, pread, (int file, void *bytes, size_t count, off_t at), (file, bytes, count, at), await_share(file, ""))
WRAP(ssize_t, pwrite, (int file, const void *bytes, size_t count, off_t at), (file, bytes, count, at), await_share(file, ""))
WRAP(int, fsync, (int file), (file), await_sync(file))
WRAP(int, fdatasync, (int file), (file), await_sync(file))
