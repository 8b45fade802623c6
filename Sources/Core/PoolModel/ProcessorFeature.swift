/// One bit of Xen's feature set that guests get by default, and in which two servers can differ.
package struct ProcessorFeature: Hashable, Sendable {
    /// The name for `cpuid` in a vm.cfg.
    package let name: String
    package let word: Int
    package let mask: UInt32

    /// The features that a guest gets only if all servers have them, in Xen's order.
    package static let capabilities = all.filter { !warningNames.contains($0.name) }
    /// The bits that make a guest protect itself against a flaw of the CPU. Xen can set them on CPUs without that flaw too.
    package static let warnings = all.filter { warningNames.contains($0.name) }
    /// The capabilities that only say which of two ways is faster. A guest works without them, and is as safe.
    static let hintNames = ["ibrs-always", "stibp-always", "ibrs-fast", "fsrm", "fzrm", "fsrs", "fsrcs", "amd-fsrs", "amd-fsrc", "fsrsc"]
    /// The number of words that have names.
    package static var wordCount: Int { table.count }

    private static let warningNames = ["md-clear", "verw-clear", "rsba", "fb-clear", "rrsba", "rfds-clear"]

    private static let all: [ProcessorFeature] = table.indices.flatMap { features(ofWord: $0) }

    private static func features(ofWord word: Int) -> [ProcessorFeature] {
        table[word].split(whereSeparator: \.isWhitespace).map { entry -> ProcessorFeature in
            let parts = entry.split(separator: ":")
            guard parts.count == 2, let bit = UInt32(parts[0]) else { preconditionFailure("the CPU feature \(entry) is malformed") }
            return ProcessorFeature(name: String(parts[1]), word: word, mask: 1 << bit)
        }
    }

    /// The bits of each word that Xen 4.17 or 4.20 gives to guests by default (`cpufeatureset.h`). The table omits the bits that Xen
    /// emulates or derives (apic, htt, osxsave), and those that only a vm.cfg can switch on (vmx, svm, itsc).
    ///
    /// The state machine decides by this table. So after a release, a new name needs a new data format.
    private static let table: [String] = [
        // CPUID 1.edx.
        """
        0:fpu 1:vme 2:de 3:pse 4:tsc 5:msr 6:pae 7:mce 8:cx8 11:sep 12:mtrr 13:pge 14:mca 15:cmov 16:pat 17:pse36 19:clfsh 22:acpi
        23:mmx 24:fxsr 25:sse 26:sse2 27:ss
        """,
        // CPUID 1.ecx.
        """
        0:sse3 1:pclmulqdq 9:ssse3 12:fma 13:cx16 17:pcid 19:sse4-1 20:sse4-2 22:movbe 23:popcnt 24:tsc-deadline 25:aesni 26:xsave
        28:avx 29:f16c 30:rdrand
        """,
        // CPUID 0x80000001.edx.
        "11:syscall 20:nx 22:mmxext 25:ffxsr 26:page1gb 27:rdtscp 29:lm 30:3dnowext 31:3dnow",
        // CPUID 0x80000001.ecx.
        "0:lahf-lm 4:cr8-legacy 5:abm 6:sse4a 7:misalignsse 8:3dnowprefetch 11:xop 16:fma4 21:tbm 26:dbext 30:addr-msk-ext",
        // CPUID 0xd:1.eax.
        "0:xsaveopt 1:xsavec 2:xgetbv1 3:xsaves",
        // CPUID 7:0.ebx.
        """
        0:fsgsbase 1:tsc-adjust 3:bmi1 5:avx2 7:smep 8:bmi2 9:erms 10:invpcid 11:rtm 16:avx512f 17:avx512dq 18:rdseed 19:adx 20:smap
        21:avx512-ifma 23:clflushopt 24:clwb 26:avx512pf 27:avx512er 28:avx512cd 29:sha 30:avx512bw 31:avx512vl
        """,
        // CPUID 7:0.ecx.
        """
        0:prefetchwt1 1:avx512-vbmi 2:umip 3:pku 6:avx512-vbmi2 8:gfni 9:vaes 10:vpclmulqdq 11:avx512-vnni 12:avx512-bitalg
        14:avx512-vpopcntdq 22:rdpid 25:cldemote 31:pks
        """,
        // CPUID 0x80000007.edx.
        "",
        // CPUID 0x80000008.ebx.
        """
        0:clzero 2:rstr-fp-err-ptrs 12:ibpb 14:ibrs 15:amd-stibp 16:ibrs-always 17:stibp-always 18:ibrs-fast 19:ibrs-same-mode
        24:amd-ssbd 25:virt-ssbd 26:ssb-no 28:psfd 29:btc-no 30:ibpb-ret
        """,
        // CPUID 7:0.edx.
        """
        2:avx512-4vnniw 3:avx512-4fmaps 4:fsrm 10:md-clear 11:rtm-always-abort 14:serialize 23:avx512-fp16 26:ibrsb 27:stibp
        28:l1d-flush 29:arch-caps 31:ssbd
        """,
        // CPUID 7:1.eax.
        "0:sha512 1:sm3 2:sm4 4:avx-vnni 5:avx512-bf16 10:fzrm 11:fsrs 12:fsrcs 19:wrmsrns 23:avx-ifma",
        // CPUID 0x80000021.eax.
        """
        0:no-nest-bp 2:lfence-dispatch 5:verw-clear 6:nscb 8:auto-ibrs 10:amd-fsrs 11:amd-fsrc 18:epsf 19:fsrsc 20:amd-prefetchi 27:sbpb
        28:ibpb-brtype 29:srso-no 30:srso-us-no
        """,
        // CPUID 7:1.ebx.
        "",
        // CPUID 7:2.edx.
        "0:intel-psfd 1:ipred-ctrl 2:rrsba-ctrl 4:bhi-ctrl 5:mcdt-no",
        // CPUID 7:1.ecx.
        "",
        // CPUID 7:1.edx.
        "4:avx-vnni-int8 5:avx-ne-convert 10:avx-vnni-int16 14:prefetchi",
        // MSR_ARCH_CAPS, the low half.
        """
        0:rdcl-no 1:eibrs 2:rsba 4:intel-ssb-no 5:mds-no 6:if-pschange-mc-no 8:taa-no 13:sbdr-ssdp-no 14:fbsdp-no 15:psdp-no 17:fb-clear
        19:rrsba 20:bhi-no 24:pbrsb-no 26:gds-no 27:rfds-no 28:rfds-clear
        """,
        // MSR_ARCH_CAPS, the high half.
        "30:its-no",
        // CPUID 0x80000021.ecx.
        "1:tsa-sq-no 2:tsa-l1-no 7:tsa-fill-no",
    ]
}
