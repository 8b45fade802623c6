/* Hypercalls, mostly of the lease holder, and that for CPU features, through Xen's libxenctrl. They need neither xenstored nor libxl.
 *
 * The library is loaded at run time, by the name that belongs to these headers. The wrappers decide nothing.
 */
#pragma once

/* Both modules see xentoollog.h. Its types must belong to one of them. */
#pragma clang module import CXenLight

#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#define __XEN_TOOLS__ 1
#include <xenctrl.h>

typedef struct ovm_xenctrl {
    xc_interface *_Nullable handle;
    __typeof__(xc_watchdog) *_Nullable watchdog;
    __typeof__(xc_domain_pause) *_Nullable pause;
    __typeof__(xc_domain_unpause) *_Nullable unpause;
    __typeof__(xc_domain_getinfolist) *_Nullable list;
    __typeof__(xc_domain_shutdown) *_Nullable shutdown;
    __typeof__(xc_deassign_device) *_Nullable deassign;
} ovm_xenctrl;

typedef struct ovm_held_domain {
    uint32_t number;
    bool can_run;
    uint64_t uuid_high, uuid_low;
} ovm_held_domain;

/* The library's own logger writes to standard error, which can block. */
static inline void ovm_log_nothing(xentoollog_logger *logger, xentoollog_level level, int code, const char *source, const char *format,
                                   va_list arguments) {}

/* False if the library or Xen is missing. */
static inline bool ovm_xenctrl_open(ovm_xenctrl *_Nonnull xen, const char *_Nonnull name) {
    static xentoollog_logger silent = {.vmessage = ovm_log_nothing};
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return false;
    __typeof__(xc_interface_open) *open_interface = dlsym(library, "xc_interface_open");
    xen->watchdog = dlsym(library, "xc_watchdog");
    xen->pause = dlsym(library, "xc_domain_pause");
    xen->unpause = dlsym(library, "xc_domain_unpause");
    xen->list = dlsym(library, "xc_domain_getinfolist");
    xen->shutdown = dlsym(library, "xc_domain_shutdown");
    xen->deassign = dlsym(library, "xc_deassign_device");
    if (!xen->shutdown || !xen->deassign) return false;
    if (open_interface && xen->watchdog && xen->pause && xen->unpause && xen->list) xen->handle = open_interface(&silent, &silent, 0);
    return xen->handle != NULL;
}

/* Reads a feature set (XEN_SYSCTL_cpu_featureset_*) into `count` words. `name` is libxenguest, which brings libxenctrl along.
 * False after a failure. A set that this Xen was built without leaves the words as they are.
 */
static inline bool ovm_xen_feature_set(const char *_Nonnull name, uint32_t index, uint32_t *_Nonnull words, uint32_t count) {
    static xentoollog_logger silent = {.vmessage = ovm_log_nothing};
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return false;
    __typeof__(xc_interface_open) *open_interface = dlsym(library, "xc_interface_open");
    __typeof__(xc_interface_close) *close_interface = dlsym(library, "xc_interface_close");
    int (*get)(xc_interface *, uint32_t, uint32_t *, uint32_t *) = dlsym(library, "xc_get_cpu_featureset");
    xc_interface *handle = open_interface && close_interface && get ? open_interface(&silent, &silent, 0) : NULL;
    if (handle == NULL) return false;
    /* ENOBUFS: Xen has filled the words, and has more. */
    bool is_read = get(handle, index, &count, words) == 0 || errno == ENOBUFS || errno == EOPNOTSUPP;
    close_interface(handle);
    return is_read;
}

/* Timer 0 makes a new timer, and returns its number. 0 seconds free a timer. Negative after a failure. */
static inline int ovm_xenctrl_watchdog(const ovm_xenctrl *_Nonnull xen, uint32_t timer, uint32_t seconds) {
    return xen->watchdog(xen->handle, timer, seconds);
}
static inline int ovm_xenctrl_pause(const ovm_xenctrl *_Nonnull xen, uint32_t domain) { return xen->pause(xen->handle, domain); }
static inline int ovm_xenctrl_unpause(const ovm_xenctrl *_Nonnull xen, uint32_t domain) { return xen->unpause(xen->handle, domain); }
static inline int ovm_xenctrl_crash(const ovm_xenctrl *_Nonnull xen, uint32_t domain) {
    return xen->shutdown(xen->handle, domain, SHUTDOWN_crash);
}
/* Moves a PCI device into Xen's quarantine. ENODEV if the domain does not have the device, and EINVAL if it can have none. */
static inline int ovm_xenctrl_deassign(const ovm_xenctrl *_Nonnull xen, uint32_t domain, uint32_t sbdf) {
    return xen->deassign(xen->handle, domain, sbdf);
}

/* Writes two words to the place that the guest has named for its generation ID. A guest without a place within one page gets nothing. */
static inline bool ovm_write_generation_id(const char *_Nonnull name, uint32_t domain, const uint64_t *_Nonnull words) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return false;
    __typeof__(xc_hvm_param_get) *get_parameter = dlsym(library, "xc_hvm_param_get");
    __typeof__(xc_interface_close) *close_interface = dlsym(library, "xc_interface_close");
    void *(*map)(xc_interface *, uint32_t, int, int, unsigned long) = dlsym(library, "xc_map_foreign_range");
    ovm_xenctrl xen = {0};
    if (!get_parameter || !close_interface || !map || !ovm_xenctrl_open(&xen, name)) return false;
    const size_t size = 2 * sizeof *words;
    uint64_t address = 0;
    bool is_done = get_parameter(xen.handle, domain, HVM_PARAM_VM_GENERATION_ID_ADDR, &address) == 0;
    if (is_done && address != 0 && address % XC_PAGE_SIZE + size <= XC_PAGE_SIZE) {
        char *page = map(xen.handle, domain, XC_PAGE_SIZE, PROT_READ | PROT_WRITE, address / XC_PAGE_SIZE);
        is_done = page != NULL;
        if (is_done) {
            memcpy(page + address % XC_PAGE_SIZE, words, size);
            munmap(page, XC_PAGE_SIZE);
        }
    }
    close_interface(xen.handle);
    return is_done;
}

/* Ends the log of a domain's changed pages, as the last step of xc_domain_save does. */
static inline bool ovm_end_dirty_log(const char *_Nonnull name, uint32_t domain) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return false;
    __typeof__(xc_shadow_control) *control = dlsym(library, "xc_shadow_control");
    __typeof__(xc_interface_close) *close_interface = dlsym(library, "xc_interface_close");
    ovm_xenctrl xen = {0};
    if (!control || !close_interface || !ovm_xenctrl_open(&xen, name)) return false;
    bool is_done = control(xen.handle, domain, XEN_DOMCTL_SHADOW_OP_OFF, NULL, 0) >= 0;
    close_interface(xen.handle);
    return is_done;
}

/* Reads the oldest bytes of `xl dmesg`, and returns their number. */
static inline unsigned ovm_xen_messages(const char *_Nonnull name, uint8_t *_Nonnull bytes, unsigned size) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return 0;
    __typeof__(xc_readconsolering) *read_ring = dlsym(library, "xc_readconsolering");
    __typeof__(xc_interface_close) *close_interface = dlsym(library, "xc_interface_close");
    ovm_xenctrl xen = {0};
    if (!read_ring || !close_interface || !ovm_xenctrl_open(&xen, name)) return 0;
    if (read_ring(xen.handle, (char *)bytes, &size, 0, 0, NULL) != 0) size = 0;
    close_interface(xen.handle);
    return size;
}

enum { ovm_domains_of_list = 64 };

/* Lists up to `ovm_domains_of_list` domains, from the number `first` on. Returns their count, or a negative number. */
static inline int ovm_xenctrl_list(const ovm_xenctrl *_Nonnull xen, uint32_t first, ovm_held_domain *_Nonnull domains) {
    xc_domaininfo_t found[ovm_domains_of_list];
    int count = xen->list(xen->handle, first, ovm_domains_of_list, found);
    for (int i = 0; i < count; i++) {
        uint64_t words[2];
        memcpy(words, found[i].handle, sizeof words);
        domains[i] = (ovm_held_domain){
            found[i].domain, !(found[i].flags & (XEN_DOMINF_paused | XEN_DOMINF_dying)), __builtin_bswap64(words[0]),
            __builtin_bswap64(words[1])};
    }
    return count;
}

/* Reads the states of virtual CPUs. It has its own handle, so that one thread can keep it open. */
typedef struct ovm_scheduler {
    ovm_xenctrl xen;
    __typeof__(xc_vcpu_getinfo) *_Nullable vcpu;
    __typeof__(xc_sched_credit2_domain_get) *_Nullable credit2;
    __typeof__(xc_sched_credit_domain_get) *_Nullable credit;
} ovm_scheduler;

typedef struct ovm_waiting_domain {
    uint32_t number;
    /* Its virtual CPUs that are online, and neither running nor blocked. */
    uint32_t waiting;
} ovm_waiting_domain;

static inline bool ovm_scheduler_open(ovm_scheduler *_Nonnull scheduler, const char *_Nonnull name) {
    void *library = dlopen(name, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return false;
    scheduler->vcpu = dlsym(library, "xc_vcpu_getinfo");
    scheduler->credit2 = dlsym(library, "xc_sched_credit2_domain_get");
    scheduler->credit = dlsym(library, "xc_sched_credit_domain_get");
    return scheduler->vcpu && scheduler->credit2 && scheduler->credit && ovm_xenctrl_open(&scheduler->xen, name);
}

/* The list fits into one page, and libxencall keeps such buffers between calls. */
enum { ovm_domains_of_sample = 32 };

/* Samples up to `ovm_domains_of_sample` domains, from the number `first` on. Returns their count, or a negative number.
 * Xen marks a domain as blocked if all its CPUs are, so an idle domain costs no call of its own.
 */
static inline int ovm_scheduler_sample(const ovm_scheduler *_Nonnull scheduler, uint32_t first, ovm_waiting_domain *_Nonnull domains) {
    xc_domaininfo_t found[ovm_domains_of_sample];
    int count = scheduler->xen.list(scheduler->xen.handle, first, ovm_domains_of_sample, found);
    for (int i = 0; i < count; i++) {
        domains[i] = (ovm_waiting_domain){found[i].domain, 0};
        if (found[i].flags & (XEN_DOMINF_blocked | XEN_DOMINF_paused | XEN_DOMINF_shutdown | XEN_DOMINF_dying)) continue;
        uint32_t online = 0;
        for (uint32_t number = 0; number <= found[i].max_vcpu_id && online < found[i].nr_online_vcpus; number++) {
            xc_vcpuinfo_t info;
            if (scheduler->vcpu(scheduler->xen.handle, found[i].domain, number, &info) != 0) break;
            online += info.online != 0;
            domains[i].waiting += info.online && !info.running && !info.blocked;
        }
    }
    return count;
}

/* The nanoseconds that one virtual CPU has run. Negative after a failure. */
static inline int64_t ovm_scheduler_time(const ovm_scheduler *_Nonnull scheduler, uint32_t domain, uint32_t number) {
    xc_vcpuinfo_t info;
    return scheduler->vcpu(scheduler->xen.handle, domain, number, &info) == 0 ? (int64_t)info.cpu_time : -1;
}

/* The cap in hundredths of one CPU. 0 without one, and with a scheduler that has no caps. */
static inline unsigned ovm_scheduler_cap(const ovm_scheduler *_Nonnull scheduler, uint32_t domain) {
    struct xen_domctl_sched_credit2 credit2;
    struct xen_domctl_sched_credit credit;
    if (scheduler->credit2(scheduler->xen.handle, domain, &credit2) == 0) return credit2.cap;
    return scheduler->credit(scheduler->xen.handle, domain, &credit) == 0 ? credit.cap : 0;
}
