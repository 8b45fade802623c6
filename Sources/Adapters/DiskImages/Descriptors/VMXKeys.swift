/// The keys of a .vmx file that need no warning. All keys are in lower case.
enum VMXKeys {
    private static let read: Set<String> = [
        "memsize", "numvcpus", "displayname", "annotation", "firmware", "guestos", "nvram", "cleanshutdown", "bios.hddorder",
        "uefi.secureboot.enabled", "checkpoint.vmstate",
    ]
    /// The beginnings of VMware's own records, and of the settings for its tools and its display.
    private static let bookkeeping = [
        ".encoding", "config.version", "virtualhw.", "uuid.", "vc.uuid", "vm.", "extendedconfigfile", "softpoweroff", "powertype.", "tool",
        "vmware.tools.", "svga.", "mks.", "gui.", "unity.", "remotedisplay.", "vmotion.", "migrate.", "numa.autosize.", "sched.swap.",
        "sched.cpu.units", "monitor.phys_bits_used", "hostcpuid.", "guestcpuid.", "usercpuid.", "guestos.detailed.", "guestinfo.detailed.",
        "vmci", "pcibridge", "sound.", "vtpm.", "log.", "vmxstats.", "bios.bootretry.", "ctkenabled",
    ]
    /// The fields of a device that are read, or that describe only its emulation.
    private static let fields: Set<Substring> = [
        "present", "filename", "filetype", "devicetype", "startconnected", "autodetect", "clientdevice", "virtualdev", "pcislotnumber",
        "saswwid", "redo", "mode", "sharing", "ctkenabled", "allowguestconnectioncontrol", "networkname", "connectiontype", "vnet", "pvnid",
        "bsdname", "displayname", "dvs", "opaquenetwork", "address", "addresstype", "generatedaddress", "generatedaddressoffset",
        "uptcompatibility", "parent", "port", "speed",
    ]
    private static let neutral: Set<String> = ["", "0", "-1", "none", "off", "all", "false", "unlimited", "normal"]
    /// The parts of keys that have no effect with a neutral value. Any other key may switch something off.
    private static let tunings = ["sched.", ".shares", ".sharedbus", ".enable", ".hotadd", ".wakeonpcktrcv", "replay.", "chipset.", "evc"]

    /// - Parameter values: all settings of the file.
    static func isHarmless(_ key: String, among values: [String: String]) -> Bool {
        if read.contains(key) || bookkeeping.contains(where: key.hasPrefix) { return true }
        let value = values[key]?.lowercased() ?? ""
        if key == "cpuid.corespersocket" { return value == "1" }
        if neutral.contains(value), tunings.contains(where: key.contains) { return true }
        let parts = key.split(separator: ".")
        guard parts.count > 1, let presence = values["\(parts[0]).present"] else { return false }
        return presence.lowercased() == "false" || fields.contains(parts[1])
    }
}
