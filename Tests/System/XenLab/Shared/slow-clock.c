// Makes the clock of an agent's core SLOWDOWN times slower, through LD_PRELOAD. The witness must count a lease as the servers do.
// libfaketime would also change the clocks from which Dispatch and SwiftNIO set the kernel's timers.
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result != 0 || clock != CLOCK_MONOTONIC_RAW) return result;
    time->tv_nsec = (time->tv_sec % SLOWDOWN * 1000000000 + time->tv_nsec) / SLOWDOWN;
    time->tv_sec /= SLOWDOWN;
    return 0;
}
