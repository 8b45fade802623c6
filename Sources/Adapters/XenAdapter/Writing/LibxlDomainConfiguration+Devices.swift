import CXenLight
import PoolModel

extension LibxlDomainConfiguration {
    func writeDisks(_ disks: [DiskPlan]) {
        guard !disks.isEmpty else { return }
        let array = XenMemory.array(of: libxl_device_disk.self, count: disks.count)
        for (index, disk) in disks.enumerated() {
            library.libxl.libxl_device_disk_init(array + index)
            library.write(disk, to: &array[index])
        }
        pointer.pointee.disks = array
        pointer.pointee.num_disks = Int32(disks.count)
    }

    func writeInterfaces(_ interfaces: [InterfacePlan]) {
        guard !interfaces.isEmpty else { return }
        let array = XenMemory.array(of: libxl_device_nic.self, count: interfaces.count)
        for (index, interface) in interfaces.enumerated() {
            library.libxl.libxl_device_nic_init(array + index)
            library.write(interface, to: &array[index])
        }
        pointer.pointee.nics = array
        pointer.pointee.num_nics = Int32(interfaces.count)
    }

    func writePCIDevices(_ addresses: [DeviceAddress]) {
        guard !addresses.isEmpty else { return }
        let array = XenMemory.array(of: libxl_device_pci.self, count: addresses.count)
        for (index, address) in addresses.enumerated() { array[index] = library.function(at: address) }
        pointer.pointee.pcidevs = array
        pointer.pointee.num_pcidevs = Int32(addresses.count)
    }

    /// Writes the channel to `qemu-ga`. A Linux guest has it as /dev/hvc1.
    func writeAgentChannel(_ socket: String) {
        let channel = XenMemory.array(of: libxl_device_channel.self, count: 1)
        // A channel is a console, and 0 is the number of the text console.
        channel.pointee.devid = 1
        channel.pointee.name = XenMemory.copy("org.qemu.guest_agent.0")
        channel.pointee.connection = LIBXL_CHANNEL_CONNECTION_SOCKET
        channel.pointee.u.socket.path = XenMemory.copy(socket)
        pointer.pointee.channels = channel
        pointer.pointee.num_channels = 1
    }

    /// Writes the paravirtualized screens. Each one has a keyboard and a mouse.
    func writeDisplays(_ displays: [DisplayPlan]) {
        guard !displays.isEmpty else { return }
        let screens = XenMemory.array(of: libxl_device_vfb.self, count: displays.count)
        let keyboards = XenMemory.array(of: libxl_device_vkb.self, count: displays.count)
        for (index, display) in displays.enumerated() {
            library.libxl.libxl_device_vfb_init(screens + index)
            library.libxl.libxl_device_vkb_init(keyboards + index)
            screens[index].devid = Int32(index)
            keyboards[index].devid = Int32(index)
            write(display, to: &screens[index].vnc)
            screens[index].keymap = XenMemory.copy(display.keymap)
            if let sdl = display.sdl { library.libxl.libxl_defbool_set(&screens[index].sdl.enable, sdl) }
            if let openGL = display.openGL { library.libxl.libxl_defbool_set(&screens[index].sdl.opengl, openGL) }
        }
        pointer.pointee.vfbs = screens
        pointer.pointee.num_vfbs = Int32(displays.count)
        pointer.pointee.vkbs = keyboards
        pointer.pointee.num_vkbs = Int32(displays.count)
    }
}
