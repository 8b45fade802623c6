// Shows the thread sanitizer the slow paths of Swift's `Mutex`.
//
// The fast paths are inlined, so the sanitizer sees their atomic operations. A thread that has to wait gets the lock inside
// libswiftSynchronization, which has no instrumentation. The sanitizer would report a race for the value that the lock guards.
// test.sh lets the linker put these functions around those of the library.
#include <sanitizer/tsan_interface.h>
#include <stdbool.h>
#include <stdint.h>

#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define REAL(name) __asm__("__real_$s15Synchronization12_MutexHandleV" name)
#define WRAP(name) __asm__("__wrap_$s15Synchronization12_MutexHandleV" name)

SWIFT void real_lock(uint32_t thread, SELF void *mutex) REAL("9_lockSlowyys6UInt32VF");
SWIFT void lock(uint32_t thread, SELF void *mutex) WRAP("9_lockSlowyys6UInt32VF");
SWIFT bool real_try_lock(SELF void *mutex) REAL("12_tryLockSlowSbyF");
SWIFT bool try_lock(SELF void *mutex) WRAP("12_tryLockSlowSbyF");
SWIFT void real_unlock(SELF void *mutex) REAL("11_unlockSlowyyF");
SWIFT void unlock(SELF void *mutex) WRAP("11_unlockSlowyyF");

SWIFT void lock(uint32_t thread, SELF void *mutex) {
    real_lock(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT bool try_lock(SELF void *mutex) {
    bool is_locked = real_try_lock(mutex);
    if (is_locked) __tsan_acquire(mutex);
    return is_locked;
}

SWIFT void unlock(SELF void *mutex) {
    __tsan_release(mutex);
    real_unlock(mutex);
}
