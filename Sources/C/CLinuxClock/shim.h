/* Linux's call for the state of the clock, which Swift's Glibc lacks. */
#pragma once

/* Types such as `struct timeval` then belong to Glibc for every Swift file. */
#pragma clang module import SwiftGlibc

#include <sys/timex.h>

/* The largest possible error of the clock in microseconds, or -1 with errno; adjtimex(2). It changes nothing. */
static inline long ovm_clock_error(void) {
    struct timex state = {0};
    return adjtimex(&state) < 0 ? -1 : state.maxerror;
}
