import PoolModel

/// The words of PCI and USB devices.
enum PassthroughWords {
    static let all: [Message: String] = [
        .addDeviceLocation: """
        => Check where the device is[: `ovm device show {device}`]. An administrator can name its present address on a server[ with `ovm \
        device set`].
        """,
        .alertDevicesUnavailable: """
        These PCI or USB devices are missing, or no guest can get them: {devices}. => Look at the reason[ with `ovm device show`]. \
        Plug the device in again, or correct its address[ with `ovm device set`].
        """,
        .allowRootForDevice: "=> An administrator can allow that, at a risk for the server[: `ovm device set {device} --allow-root`].",
        .askForDevice: """
        => Check the spelling of the name[ with `ovm device ls`]. If it is right, ask an administrator to create the device[ (`ovm device \
        create`)], or to grant it to the machine's group[ (`ovm device set`)].
        """,
        .becauseDeviceAbsent: "the server reports no device at that address",
        .becauseDeviceDiffers: "another device ({product}) is at its address now",
        .becauseDeviceElsewhere: "the device has no address on this server",
        .becauseDeviceHasData: "a disk of the device has data that the server may need",
        .becauseDeviceInDomain0: "Domain-0 uses the device",
        .becauseDeviceLacksIOMMU: "Xen has no IOMMU on this server",
        .becauseDeviceLacksRemapping: "Xen has not reported interrupt remapping on this server",
        .becauseDeviceLacksReset: "the device cannot be reset between two guests",
        .becauseDeviceNeedsMemory: "an hvm machine with a PCI device must have all of its maximum memory",
        .becauseDeviceNeedsRoot: "the device model would have to run as root",
        .becauseDeviceNeedsType: "a PCI device needs the type pv or hvm, and a USB device needs hvm",
        .becauseDeviceNotGranted: "no device of this name is granted to the machine",
        .becauseDeviceShared: "the device cannot be isolated from another PCI function",
        .becauseDeviceStays: "a running guest cannot change to another device",
        .becauseDeviceTaken: "another virtual machine uses the device",
        .cannotGiveDevice: "cannot provide the device {device}, because {reason}",
        .deviceAddressNamed: """
        The device at {address} of server {server} already has the name {device}.{linked? A guest with a USB controller also gets \
        all devices at its ports.} => Use that name, or take the server out of it[: `ovm \
        device set {device} --remove-server {server}`].
        """,
        .deviceAddressUnusable: """
        Server {server} cannot give away a device at {address}, because {reason}. => Choose a free one among its devices[: `ovm server \
        devices {server}`].
        """,
        .deviceAskedFor: """
        Virtual machine {vm} asks for the device {device}. => Stop the machine, and take the device from it[: `ovm vm set {vm} --device \
        none`].
        """,
        .deviceBindsGuest: """
        Virtual machine {vm} uses the device {device} of its server. So it cannot migrate, be suspended, or get a snapshot with memory. \
        => Stop the machine instead[: `ovm vm stop {vm}`]. It can start on each server that has the device.
        """,
        .deviceExists: "The device {device} already exists. => Choose another name, or change that device[ with `ovm device set`].",
        .deviceHeld: """
        The change would take the device {device} from virtual machine {vm}, which uses it now. => Stop the machine first[: `ovm vm stop \
        {vm}`].
        """,
        .deviceHoldsData: """
        The name {device} would stand for storage devices in several servers. The pool copies no data between them, so a guest could \
        find old data after a start. => Give each one its own name. If the guest keeps no data there, allow different data[ with \
        `--allow-different-data`].
        """,
        .deviceIsUnavailable: "No guest can get it, because {reason}.",
        .deviceLimitReached: "The pool has reached its limit of {limit} devices. => Delete one[ with `ovm device delete`].",
        .deviceListInvalid: "A virtual machine can have at most {limit} devices, and each of them only once. => Shorten the list.",
        .deviceNameInvalid: """
        The name of a device is not valid. => Use 1 to 63 characters (A-Z a-z 0-9 . _ -), and begin with a letter or a digit. The name \
        "none" is reserved.
        """,
        .deviceNeedsRestart: """
        The end of a lease crashes a guest with a device, and this machine is set to stay off after a crash. => Let it restart[: \
        `ovm vm set {vm} --on-crash auto`].
        """,
        .devicePreventsProtection: """
        No second server that the machine may use has all its devices ({devices}). => Check that they are plugged in[: \
        `ovm device ls`]. An administrator can add those of another server[ with `ovm device set`].{preferred? Or give the machine more \
        preferred servers[: `ovm vm set {vm} --preferred SERVER,SERVER`].}
        """,
        .deviceProtectsMachine: """
        Virtual machine {vm} must be protected, so a second server must have the device {device}. => Add another server first, or let \
        the machine run without protection[: `ovm vm set {vm} --protect auto`].
        """,
        .deviceRefused: "Virtual machine {vm} cannot have the device {device}, because {reason}. {remedy}",
        .deviceServerTwice: "The request names server {server} twice. => Give each device of a server its own name.",
        .deviceWasDeleted: "Device {device} was deleted.",
        .deviceWasSet: """
        Device {device} was {isNew?created|changed}. {locations?It is at {locations}|No server has it}. {groups?It is granted to \
        {groups}|It is granted to no group}.{root? Its device model may run as root.}
        """,
        .devicesNotCopied: """
        The copy does not get the PCI and USB devices of its original ({devices}), or the data on them. => Give them to a new \
        machine if it needs them[: `ovm vm set NAME --device DEVICE`].
        """,
        .fixMemoryForDevice: """
        => Give the memory and its maximum the same size while the machine is off[: `ovm vm set {vm} --memory SIZE --maxmem SIZE`].
        """,
        .noSuchDevice: "There is no device {device}. => Look at the list of devices[: `ovm device ls`].",
        .preferredServersLackDevices: """
        Virtual machine {vm} must be protected, so two of its preferred servers must have all its devices ({devices}). => Choose two \
        such servers, or let the machine run without protection[: `ovm vm set {vm} --protect auto`].
        """,
        .spareDeviceMissing: """
        No other server that the machine may use reports all its devices ({devices}). After a failure, the machine stays off until they \
        are back. => Plug them in again[. `ovm device ls` shows where they are missing].
        """,
        .stopHolderOfDevice: "=> Stop the machine that uses the device[. `ovm device show {device}` names it, if you may see it].",
        .useOtherTypeForDevice: "=> Use a machine of the type hvm, or do without the device[: `ovm vm set {vm} --device none`].",
        .waitsForRebootedServer: """
        The machine waits for the reboot of its server. On another server with its devices, the rolling reboot would shut it down again. \
        => If you accept that, start it now[: `ovm vm start {vm}`].
        """,
    ]
}
