import Glibc

/// The seccomp filter of the sandbox. It forbids changes of the modes and attributes of files.
///
/// The sandbox has the user root, which owns the draft and /dev/null. Without the filter, it could make the draft a setuid program.
enum CallFilter {
    #if arch(x86_64)
        /// AUDIT_ARCH_X86_64 of linux/audit.h.
        private static let architecture: UInt32 = 0xC000_003E
        /// chmod, fchmod, fchmodat, the three forms of setxattr, then io_uring_setup, fchmodat2 and setxattrat. io_uring could set
        /// attributes without a further call.
        private static let forbidden: [UInt32] = [90, 91, 268, 188, 189, 190, 425, 452, 463]
    #elseif arch(arm64)
        private static let architecture: UInt32 = 0xC000_00B7
        private static let forbidden: [UInt32] = [52, 53, 5, 6, 7, 425, 452, 463]
    #endif

    /// The program in classic BPF, as `struct sock_filter` in this computer's byte order: seccomp(2).
    static let bytes: [UInt8] = {
        let load: UInt16 = 0x20
        let ifEqual: UInt16 = 0x15
        let ifAtLeast: UInt16 = 0x35
        let answer: UInt16 = 0x06
        let refusal = instruction(answer, 0x0005_0000 | UInt32(EPERM))
        // The architecture is at offset 4, and the number of the call at offset 0. Calls of x32 have bit 30 set.
        var program = instruction(load, 4) + instruction(ifEqual, architecture, skipIfSo: 1) + refusal
        program += instruction(load, 0) + instruction(ifAtLeast, 1 << 30, skipIfNot: 1) + refusal
        for call in forbidden { program += instruction(ifEqual, call, skipIfNot: 1) + refusal }
        return program + instruction(answer, 0x7FFF_0000)
    }()

    private static func instruction(_ code: UInt16, _ value: UInt32, skipIfSo: UInt8 = 0, skipIfNot: UInt8 = 0) -> [UInt8] {
        var bytes = withUnsafeBytes(of: code) { Array($0) }
        bytes += [skipIfSo, skipIfNot]
        return bytes + withUnsafeBytes(of: value) { Array($0) }
    }
}
