// The web UI inside the program. `make pages` writes the archive and digest.h, and touches this file, because SwiftPM does not notice a
// changed archive. Without them, the program has no web UI.
#include "CPages.h"

#if __has_include("../../WebUI/packed/digest.h")
#include "../../WebUI/packed/digest.h"
#endif

#ifdef OVM_PAGES_DIGEST

// The path begins at the folder `include`, because the assembler searches there.
__asm__(".section .rodata\n"
        "ovm_pages_start:\n"
        ".incbin \"../../../WebUI/packed/archive\"\n"
        "ovm_pages_end:\n"
        ".previous\n");
extern const uint8_t ovm_pages_start[] __attribute__((visibility("hidden")));
extern const uint8_t ovm_pages_end[] __attribute__((visibility("hidden")));

const uint8_t *ovm_pages(size_t *count) {
    *count = (size_t)(ovm_pages_end - ovm_pages_start);
    return ovm_pages_start;
}

#else

const uint8_t *ovm_pages(size_t *count) {
    *count = 0;
    return NULL;
}

#endif
