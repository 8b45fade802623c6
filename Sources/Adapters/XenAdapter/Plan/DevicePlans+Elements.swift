package import PoolModel
import VMConfigFile

extension DiskPlan {
    /// Plans one disk from an element of a configuration's disk list.
    ///
    /// - Parameter type: the type of the domain. It matters only for drives.
    package init(element: String, type: PoolModel.DomainType = .hvm) throws(XenRefusal) {
        let read = try XenRefusal.reading(element) { (text) throws(DomainConfigurationError) in try DeviceElement.disk(text) }
        var settings = DomainSettings(name: "device")
        settings.disks = [read]
        var keys = ConfigurationKeys(try XenRefusal.configuration(of: settings), type: .pv)
        self = DiskPlan.all(settings.disks, type: type, keys: &keys)[0]
    }
}

extension InterfacePlan {
    /// Plans one interface from an element of a configuration's interface list. The element must have a MAC address. libxl numbers the
    /// interface unless the element has a number.
    package init(element: String) throws(XenRefusal) {
        let read = try XenRefusal.reading(element) { (text) throws(DomainConfigurationError) in try DeviceElement.interface(text) }
        guard read.mac != nil else {
            throw XenRefusal(cause: "The pool sent incomplete settings to the server.", remedy: "Report this as a bug in ovm.")
        }
        var settings = DomainSettings(name: "device")
        settings.interfaces = [read]
        var keys = ConfigurationKeys(try XenRefusal.configuration(of: settings), type: .pv)
        self = InterfacePlan.all(settings.interfaces, keys: &keys)[0]
        number = read.deviceID ?? -1
    }
}

extension XenRefusal {
    fileprivate static func reading<Device>(
        _ element: String, _ read: (String) throws(DomainConfigurationError) -> Device
    ) throws(XenRefusal) -> Device {
        // A C string ends at its first zero byte.
        guard !element.utf8.contains(0) else {
            throw XenRefusal(cause: "The device's settings contain a NUL character.", remedy: "Remove that character.")
        }
        do throws(DomainConfigurationError) { return try read(element) } catch {
            throw XenRefusal(cause: error.cause, remedy: error.remedy)
        }
    }

    fileprivate static func configuration(of settings: DomainSettings) throws(XenRefusal) -> DomainConfiguration {
        do throws(DomainConfigurationError) { return try DomainConfigurationText.parse(settings.canonicalText(), file: "vm.cfg") } catch {
            throw XenRefusal(cause: error.cause, remedy: error.remedy)
        }
    }
}
