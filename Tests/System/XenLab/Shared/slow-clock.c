// Makes the clock of an agent's core SLOWDOWN times slower, through LD_PRELOAD. The witness must count a lease as the servers do.
// libfaketime would also change the clocks from which Dispatch and SwiftNIO set the kernel's timers.
// With EPOCH, the wall clock is slow too. It was right at that time, in nanoseconds since 1970.
#define _GNU_SOURCE
#include <semaphore.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long nanoseconds(const struct timespec *time) { return time->tv_sec * 1000000000 + time->tv_nsec; }
static struct timespec as_time(long count) { return (struct timespec){count / 1000000000, count % 1000000000}; }

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (result == 0 && clock == CLOCK_MONOTONIC_RAW) *time = as_time(nanoseconds(time) / SLOWDOWN);
#ifdef EPOCH
    if (result == 0 && clock == CLOCK_REALTIME) *time = as_time(EPOCH + (nanoseconds(time) - EPOCH) / SLOWDOWN);
#endif
    return result;
}

#ifdef EPOCH
// Dispatch takes this deadline from the slow wall clock, so for the kernel it has always passed.
int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec wall, steady;
    clock_gettime(CLOCK_REALTIME, &wall);
    clock_gettime(CLOCK_MONOTONIC, &steady);
    struct timespec end = as_time(nanoseconds(&steady) + nanoseconds(deadline) - nanoseconds(&wall));
    return sem_clockwait(semaphore, CLOCK_MONOTONIC, &end);
}
#endif
