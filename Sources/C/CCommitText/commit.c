// `make` writes commit.h, and touches this file, because SwiftPM does not notice a new header.
#if __has_include("commit.h")
#include "commit.h"

const char ovm_commit_text[] = OVM_COMMIT;
#endif
