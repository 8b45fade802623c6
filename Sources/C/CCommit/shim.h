// CCommitText defines this text. No module depends on that target, only the program does. So a new commit compiles no Swift again.
extern const char ovm_commit_text[] __attribute__((weak));

/// The commit from which `make` has built the program.
static inline const char *ovm_commit(void) { return ovm_commit_text ? ovm_commit_text : "unknown"; }
