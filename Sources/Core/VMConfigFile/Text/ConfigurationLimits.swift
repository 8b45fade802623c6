import PoolModel

/// The limits of one configuration. They keep the time and memory for a hostile or broken file small.
package enum ConfigurationLimits {
    /// Bytes of UTF-8 in one text.
    package static let textBytes = 1_048_576
    /// Nested lists, dictionaries and parentheses.
    package static let nestingDepth = 16
    /// Elements of one list or dictionary, including those that `+=` adds.
    package static let listElements = 1_024
    /// Bytes of one string, including those that `+=` or adjacent strings add. A kernel's command line is far shorter.
    package static let stringBytes = 65_536
    /// `KEY = value` statements in one text.
    package static let assignments = 8_192
    /// Warnings that are listed. The rest are only counted.
    package static let warnings = 256
    /// Bytes in the name of a domain.
    package static let nameBytes = 255
    /// Bytes in the name of a virtual device; `xvdaa15` is a long one.
    package static let virtualDeviceBytes = 64
    /// Memory in MiB. The maximum is 16 TiB, Xen's limit for one domain.
    package static let memoryMebibytes = 1...16_777_216
    /// Virtual CPUs. The maximum is Xen's limit for paravirtualised domains, which is its highest one.
    package static let virtualCPUs = 1...8_192
    /// Virtual CPUs of a domain with hardware virtualisation. Xen does not build a domain with more.
    package static let hardwareVirtualCPUs: Int = PoolLimits.hardwareVirtualCPUs
    /// Unicode scalars of the operator's text that one message quotes.
    static let quotedScalars = 60
}
