// The encoder needs a third of a second for 10,000 virtual machines. So the documents with long lists of them write their own JSON.
// `MachineJSONTests` compares the bytes with those of the encoder, and fails if a new field is missing here.

extension MachineDocument: HandwrittenJSON {
    func writeMembers(to object: inout JSONObjectText) throws {
        try object.add("asksForDisplay", encoding: asksForDisplay)
        object.add("autostart", autostart)
        object.add("cause", cause)
        object.add("configuration", configuration)
        object.add("configurationVersion", configurationVersion)
        try object.add("disks", encoding: disks)
        object.add("epoch", epoch)
        object.add("group", group)
        object.add("id", id)
        try object.add("savedState", encoding: savedState)
        object.add("intent", intent)
        try object.add("interfaces", encoding: interfaces)
        object.add("leftoversOn", leftoversOn)
        object.add("locked", locked)
        try object.add("migration", encoding: migration)
        object.add("name", name)
        object.add("blockedReason", blockedReason)
        object.add("operations", operations)
        object.add("owner", owner)
        object.add("preferredServers", preferredServers)
        object.add("requirements", object: requirements.writeMembers)
        object.add("rules", rules)
        try object.add("unmanagedDomains", encoding: unmanagedDomains)
        object.add("server", server)
        object.add("startDelaySeconds", startDelaySeconds)
        object.add("startOrder", startOrder)
        object.add("status", status)
        try object.add("suspendsTo", encoding: suspendsTo)
        object.add("tagCount", tagCount)
        object.add("task", task)
        object.add("uuid", uuid)
        try object.add("warnings", encoding: warnings)
    }
}

extension RequirementsDocument {
    fileprivate func writeMembers(to object: inout JSONObjectText) {
        object.add("diskPaths", diskPaths)
        object.add("domainType", domainType)
        object.add("interfaces", each: interfaces) { interface, json in
            JSONObjectText.append(to: &json) { object in
                object.add("bridge", interface.bridge)
                object.add("rateKbps", interface.rateKbps)
            }
        }
        object.add("maximumMemoryMiB", maximumMemoryMiB)
        object.add("maximumVirtualCPUs", maximumVirtualCPUs)
        object.add("memoryMiB", memoryMiB)
        object.add("newImageMiB", newImageMiB)
        object.add("onCrash", onCrash)
        object.add("onPowerOff", onPowerOff)
        object.add("onReboot", onReboot)
        object.add("virtualCPUs", virtualCPUs)
    }
}

extension MachineListDocument: HandwrittenJSON {
    func writeMembers(to object: inout JSONObjectText) throws {
        try object.add("machines", each: machines) { try JSONObjectText.append(to: &$1, $0.writeMembers) }
        object.add("next", next)
    }
}

extension PoolStateDocument: HandwrittenJSON {
    func writeMembers(to object: inout JSONObjectText) throws {
        object.add("firstIndex", firstIndex)
        try object.add("goneMachines", encoding: goneMachines)
        object.add("index", index)
        try object.add("machines", each: machines) { try JSONObjectText.append(to: &$1, $0.writeMembers) }
        object.add("next", next)
        try object.add("pool", encoding: pool)
        object.add("ruleCount", ruleCount)
        try object.add("rules", encoding: rules)
        try object.add("servers", encoding: servers)
        object.add("tagCount", tagCount)
        try object.add("tags", encoding: tags)
        try object.add("time", encoding: time)
    }
}
