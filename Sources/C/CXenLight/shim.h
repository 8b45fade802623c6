/* Xen's libxl, libxentoollog and libxenstore, as Swift sees them: headers only.
 *
 * There is no link directive: the program must start where these libraries are missing. They are loaded at run time, by the exact names that
 * belong to these headers, as libxl's structures change between versions. The tables below take their types from the headers' prototypes, so
 * that no signature is written by hand. What is inline decides nothing; all of it bears the prefix `ovm_`.
 */
#pragma once

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

/* The newest that the headers of all supported releases accept. */
#define LIBXL_API_VERSION 0x041400

/* Package.swift defines this for the headers of another release. */
#ifdef OVM_LIBXL_H
#include OVM_LIBXL_H
#endif
#include <libxl.h>
#include <libxl_event.h>
#include <libxl_utils.h>
#include <xencall.h>
#include <xenstore.h>
#include <xentoollog.h>

/* The release of these headers. They contain no version number, so a feature tells the releases apart, and the sizes of the structures
 * reject all others. Before you add a release, read "Releases of Xen" in DESIGN.md of XenAdapter. */
#if defined(LIBXL_HAVE_BUILDINFO_LLC_COLORS)
#define OVM_XEN_RELEASE "4.20"
#define OVM_HAS_KNOWN_SIZES (sizeof(libxl_domain_config) == 1368 && sizeof(libxl_physinfo) == 136)
#else
#define OVM_XEN_RELEASE "4.17"
#define OVM_HAS_KNOWN_SIZES (sizeof(libxl_domain_config) == 1288 && sizeof(libxl_physinfo) == 128)
#endif

#if defined(__x86_64__)
_Static_assert(
    OVM_HAS_KNOWN_SIZES && sizeof(libxl_device_disk) == 144 && sizeof(libxl_dominfo) == 120,
    "These are the headers of an unknown release of Xen: install libxen-dev of Debian 12 or 13.");
#endif

/* The switch for the physical interrupts (PIRQs) of an HVM domain. Null in a release where they are always on. */
static inline libxl_defbool *_Nullable ovm_physical_interrupts(libxl_domain_config *_Nonnull configuration) {
#ifdef LIBXL_HAVE_HVM_PIRQ
    return &configuration->b_info.u.hvm.pirq;
#else
    (void)configuration;
    return NULL;
#endif
}

/* The last two belong to libxencall, which libxl loads. */
#define OVM_LIBXL_FUNCTIONS(X) \
    X(libxl_ctx_alloc) X(libxl_ctx_free) X(libxl_childproc_setmode) X(libxl_error_to_string) \
    X(libxl_list_domain) X(libxl_dominfo_list_free) X(libxl_domain_info) X(libxl_dominfo_dispose) \
    X(libxl_get_physinfo) X(libxl_physinfo_init) X(libxl_physinfo_dispose) X(libxl_get_version_info) \
    X(libxl_get_cpu_topology) X(libxl_cputopology_list_free) X(libxl_get_free_memory) \
    X(libxl_domain_config_init) X(libxl_domain_config_dispose) X(libxl_domain_config_to_json) X(libxl_domain_build_info_init_type) \
    X(libxl_device_disk_init) X(libxl_device_nic_init) X(libxl_device_vfb_init) X(libxl_device_vkb_init) \
    X(libxl_defbool_set) X(libxl_cpuid_parse_config) X(libxl_cpuid_parse_config_xend) \
    X(libxl_domain_need_memory) X(libxl_domain_create_new) X(libxl_domain_unpause) X(libxl_domain_pause) \
    X(libxl_domain_shutdown) X(libxl_domain_reboot) X(libxl_send_trigger) X(libxl_domain_destroy) \
    X(libxl_set_memory_target) X(libxl_set_vcpuonline) X(libxl_domain_core_dump) \
    X(libxl_domain_suspend) X(libxl_domain_resume) X(libxl_domain_create_restore) \
    X(libxl_domain_sched_params_init) X(libxl_domain_sched_params_get) X(libxl_domain_sched_params_set) \
    X(libxl_domain_restore_params_init) X(libxl_domain_restore_params_dispose) \
    X(libxl_primary_console_get_tty) \
    X(libxl_device_disk_add) X(libxl_device_disk_safe_remove) X(libxl_device_disk_remove) X(libxl_cdrom_insert) \
    X(libxl_device_disk_getinfo) X(libxl_diskinfo_init) X(libxl_diskinfo_dispose) \
    X(libxl_device_disk_list) X(libxl_device_disk_list_free) X(libxl_device_disk_dispose) X(libxl_device_disk_to_json) \
    X(libxl_device_nic_add) X(libxl_device_nic_remove) X(libxl_device_nic_destroy) \
    X(libxl_device_nic_list) X(libxl_device_nic_list_free) X(libxl_device_nic_dispose) X(libxl_device_nic_to_json) \
    X(libxl_device_pci_init) X(libxl_device_pci_assignable_add) \
    X(xencall_open) X(xencall_close)

#define OVM_XENSTORE_FUNCTIONS(X) \
    X(xs_open) X(xs_close) X(xs_read) X(xs_write) X(xs_get_permissions) X(xs_watch) X(xs_unwatch) X(xs_check_watch) X(xs_fileno) \
    X(xs_rm) X(xs_directory)

#define OVM_DECLARE(name) __typeof__(name) *_Nonnull name;
#define OVM_LOAD(name) \
    if (!(*(void **)&table->name = dlsym(library, #name))) { *missing = #name; return false; }

typedef struct ovm_libxl_table { OVM_LIBXL_FUNCTIONS(OVM_DECLARE) } ovm_libxl_table;
typedef struct ovm_xenstore_table { OVM_XENSTORE_FUNCTIONS(OVM_DECLARE) } ovm_xenstore_table;

/* Opens a library for good; null, and dlerror() says why, where it cannot be opened. */
static inline void *_Nullable ovm_open_library(const char *_Nonnull name) { return dlopen(name, RTLD_NOW | RTLD_LOCAL); }

/* Fill a table; where a function is missing, answer false and name it. */
static inline bool ovm_load_libxl(void *_Nonnull library, ovm_libxl_table *_Nonnull table, const char *_Nullable *_Nonnull missing) {
    OVM_LIBXL_FUNCTIONS(OVM_LOAD)
    return true;
}

static inline bool ovm_load_xenstore(void *_Nonnull library, ovm_xenstore_table *_Nonnull table, const char *_Nullable *_Nonnull missing) {
    OVM_XENSTORE_FUNCTIONS(OVM_LOAD)
    return true;
}

#undef OVM_DECLARE
#undef OVM_LOAD

/* A logger that hands each error, formatted, to `line`. Swift cannot take a va_list. */
typedef struct ovm_logger {
    xentoollog_logger vtable;
    void (*_Nonnull line)(void *_Nullable context, int level, int errnoval, const char *_Nonnull text);
    void *_Nullable context;
    pid_t process;
    /* Gets the progress messages, if it is set. */
    void (*_Nullable progress)(void *_Nullable context, const char *_Nonnull doing, unsigned long done, unsigned long total);
    void *_Nullable progress_context;
} ovm_logger;

/* The number of the domain in libxl's latest log line of this thread. libxl logs the arguments of a device model before it starts one.
 * Each Swift file has its own copy of this function, so ovm_logger_init and ovm_prepare_children are used in the same file. */
static inline unsigned *ovm_logged_domain(void) {
    static _Thread_local unsigned domain;
    return &domain;
}

static inline void ovm_note_domain(const char *text) {
    /* libxl writes `libxl_dm.c:3134:libxl__spawn_local_dm: Domain 3:Spawning ...`. */
    const char *start = strstr(text, "Domain ");
    unsigned domain;
    if (start != NULL && sscanf(start, "Domain %u:", &domain) == 1) *ovm_logged_domain() = domain;
}

static inline void ovm_logger_vmessage(
    xentoollog_logger *logger, xentoollog_level level, int errnoval, const char *source, const char *format, va_list arguments) {
    ovm_logger *self = (ovm_logger *)logger;
    char text[1024];
    (void)source;
    if (vsnprintf(text, sizeof text, format, arguments) < 0) return;
    ovm_note_domain(text);
    /* Nobody reads the lines of a forked child, and Swift's runtime has locks that the child may find taken. */
    if (level >= XTL_ERROR && getpid() == self->process) self->line(self->context, (int)level, errnoval, text);
}

static inline void ovm_logger_progress(
    xentoollog_logger *logger, const char *source, const char *doing, int percent, unsigned long done, unsigned long total) {
    ovm_logger *self = (ovm_logger *)logger;
    (void)source;
    (void)percent;
    if (self->progress != NULL && doing != NULL && getpid() == self->process) self->progress(self->progress_context, doing, done, total);
}

/* The memory is the caller's. */
static inline void ovm_logger_destroy(xentoollog_logger *logger) { (void)logger; }

static inline void ovm_logger_init(
    ovm_logger *_Nonnull logger, void (*_Nonnull line)(void *_Nullable, int, int, const char *_Nonnull), void *_Nullable context) {
    memset(logger, 0, sizeof *logger);
    logger->vtable.vmessage = ovm_logger_vmessage;
    logger->vtable.progress = ovm_logger_progress;
    logger->vtable.destroy = ovm_logger_destroy;
    logger->line = line;
    logger->context = context;
    logger->process = getpid();
}

/* Forks a child in which `take_locks` returns. A lock that another thread held at the fork stays taken in the child for ever. So the child
 * takes and releases its locks first, and an alarm ends it if it hangs there. It has done nothing yet, and a new child replaces it. A
 * child that passes has only one thread, so its locks stay free. Returns like fork(); EAGAIN after five children that hung. */
static inline pid_t ovm_fork_with_free_locks(void (*_Nonnull take_locks)(void *_Nullable), void *_Nullable context) {
    for (unsigned seconds = 2; seconds <= 32; seconds *= 2) {
        int ready[2];
        if (syscall(SYS_pipe2, ready, O_CLOEXEC | O_NONBLOCK) != 0) return -1;
        pid_t child = fork();
        if (child == 0) {
            signal(SIGALRM, SIG_DFL);
            alarm(seconds);
            take_locks(context);
            alarm(0);
            if (write(ready[1], "", 1) != 1) _exit(127);
        }
        char byte;
        bool hangs = false;
        int error = errno;
        /* Children of other threads may have the pipe too, so its end says nothing. */
        while (child > 0) {
            siginfo_t end = {0};
            bool has_ended = waitid(P_PID, child, &end, WEXITED | WNOHANG | WNOWAIT) != 0 || end.si_pid != 0;
            if (read(ready[0], &byte, 1) == 1) break;
            if ((hangs = has_ended)) break;
            poll(&(struct pollfd){.fd = ready[0], .events = POLLIN}, 1, 500);
        }
        close(ready[0]);
        close(ready[1]);
        errno = error;
        if (!hangs) return child;
        waitpid(child, NULL, 0);
    }
    errno = EAGAIN;
    return -1;
}

static inline void ovm_discard_message(
    xentoollog_logger *logger, xentoollog_level level, int errnoval, const char *source, const char *format, va_list arguments) {}

/* Takes and releases the global locks of libxentoolcore and libxencall. libxl's children need both, for example to destroy a domain. */
static inline void ovm_take_xen_locks(void *_Nullable table) {
    const ovm_libxl_table *libxl = table;
    xentoollog_logger silent = {.vmessage = ovm_discard_message, .destroy = ovm_logger_destroy};
    libxl->xencall_close(libxl->xencall_open(&silent, 0));
}

static inline pid_t ovm_fork_for_libxl(void *_Nullable table) { return ovm_fork_with_free_locks(ovm_take_xen_locks, table); }

/* libxl reaps its own children alone, and keeps the signal handler for as long as the program runs. The hooks must outlast every context.
 * Their `user` is the ovm_libxl_table. */
static const libxl_childproc_hooks ovm_childproc_hooks = {
    .chldowner = libxl_sigchld_owner_libxl_always_selective_reap, .fork_replacement = ovm_fork_for_libxl};
static inline const libxl_childproc_hooks *_Nonnull ovm_childproc(void) { return &ovm_childproc_hooks; }

/* Macros that Swift does not see. */
static inline uint64_t ovm_memory_default(void) { return LIBXL_MEMKB_DEFAULT; }
static inline uint32_t ovm_no_domain(void) { return (uint32_t)INVALID_DOMID; }

/* What close_range(2) takes to mark descriptors in place of closing them; linux/close_range.h. */
#define OVM_CLOSE_RANGE_CLOEXEC 4u

/* The last part of the path of a descriptor, or null: a file, or a socket that has an address in the file system. */
static inline const char *_Nullable ovm_file_name(int descriptor, char *_Nonnull path, size_t size) {
    struct sockaddr_un address = {0};
    socklen_t length = sizeof address - 1;
    if (getsockname(descriptor, (struct sockaddr *)&address, &length) == 0) {
        if (address.sun_family != AF_UNIX) return NULL;
        snprintf(path, size, "%s", address.sun_path);
    } else {
        char link[32];
        snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
        ssize_t count = readlink(link, path, size - 1);
        if (count < 0) return NULL;
        path[count] = 0;
    }
    const char *end = strrchr(path, '/');
    return end == NULL ? NULL : end + 1;
}

/* Unmarks the two descriptors that libxl opens before the fork for the device model of a domain, and leaves unmarked: the socket on which a
 * restricted one takes commands, and the saved state of a domain that is resumed or has migrated. Without the state, the device model
 * waits for ever. Only the device model of that domain may get them. */
static inline void ovm_unmark_for_device_model(void) {
    char commands[32], state[32], path[512];
    snprintf(commands, sizeof commands, "qmp-libxl-%u", *ovm_logged_domain());
    snprintf(state, sizeof state, "qemu-resume.%u", *ovm_logged_domain());
    /* Each system call of a PV Domain-0 passes through Xen, so only open descriptors are tried. opendir would allocate memory. */
    int folder = open("/proc/self/fd", O_RDONLY | O_CLOEXEC);
    if (folder < 0) return;
    /* The offsets in an entry of getdents64(2). */
    enum { length_at = 16, name_at = 19 };
    char entries[4096];
    long count;
    while ((count = syscall(SYS_getdents64, folder, entries, sizeof entries)) > 0) {
        unsigned short length;
        for (long at = 0; at < count; at += length) {
            memcpy(&length, entries + at + length_at, sizeof length);
            int descriptor = atoi(entries + at + name_at);
            const char *name = descriptor < 3 ? NULL : ovm_file_name(descriptor, path, sizeof path);
            if (name != NULL && (strcmp(name, commands) == 0 || strcmp(name, state) == 0)) fcntl(descriptor, F_SETFD, 0);
        }
    }
    close(folder);
}

static inline void ovm_prepare_child(void) {
    static const int ended_by[] = {SIGHUP, SIGINT, SIGQUIT, SIGPIPE, SIGTERM};
    sigset_t none;
    syscall(SYS_close_range, 3u, ~0u, OVM_CLOSE_RANGE_CLOEXEC);
    ovm_unmark_for_device_model();
    for (size_t i = 0; i < sizeof(ended_by) / sizeof(ended_by[0]); i++) signal(ended_by[i], SIG_DFL);
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

/* In each child that fork() makes, has every descriptor but the standard three marked, so that an exec there closes it, and lets signals end
 * it. Libxl unmarks, in the child, those descriptors that it hands on. False where the kernel (before 5.11) cannot, or there is no memory. */
static inline bool ovm_prepare_children(void) {
    return syscall(SYS_close_range, ~0u, ~0u, OVM_CLOSE_RANGE_CLOEXEC) == 0 && pthread_atfork(NULL, NULL, ovm_prepare_child) == 0;
}
