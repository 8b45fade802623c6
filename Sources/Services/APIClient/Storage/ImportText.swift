package import APIDocuments

extension ImportDocument: NamedDocument {
    package var names: [String] { [name] }
}

/// The texts about an import.
package enum ImportText {
    package static func properties(of machine: ImportDocument) -> PropertyList {
        var list = PropertyList()
        list.add("name", machine.name)
        list.add("description", machine.description.isEmpty ? nil : machine.description)
        list.add("uuid", machine.uuid ?? "a new one")
        list.add("type", machine.domainType)
        list.add("firmware", machine.firmware)
        list.add("os", machine.os)
        list.add("memory", QuantityText.memory(mebibytes: machine.memoryMiB))
        list.add("virtual CPUs", "\(machine.virtualCPUs)")
        for disk in machine.disks {
            let size = disk.sizeMiB > 0 ? ", \(QuantityText.memory(mebibytes: disk.sizeMiB))" : ""
            list.add("\(disk.isCDROM ? "CD" : "disk") \(disk.device)", (disk.source ?? "empty") + size)
        }
        for (index, interface) in machine.interfaces.enumerated() {
            let address = interface.mac ?? "a new MAC address"
            list.add("interface \(index)", "\"\(interface.formerNetwork)\" -> \(interface.network ?? "not mapped"), \(address)")
        }
        for size in machine.sizes {
            let mark = size.name == machine.size ? " (chosen)" : ""
            list.add("size \(size.name)", "\(size.virtualCPUs) virtual CPUs, \(QuantityText.memory(mebibytes: size.memoryMiB))\(mark)")
        }
        return list
    }
}
