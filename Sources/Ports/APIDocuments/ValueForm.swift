/// The values that a field or a parameter can have, beyond its type. In a list, the form applies to the elements.
///
/// APIServer has the pattern, the words or the range of each form (`ValueForm+Schema.swift`), because it knows the pool's own types.
package enum ValueForm: Hashable, Sendable {
    /// An integer in a range.
    case whole(ClosedRange<Int>)
    /// One of these integers.
    case oneOf([Int])
    /// One of these texts. The first one is the example.
    case words([String])
    /// An integer from 0 on, or from 1 on.
    case natural, positive
    /// The size of a virtual machine.
    case memory, virtualCPUs
    /// `false` or `true` in a query.
    case flag

    // Texts with a pattern or a length.
    case serverName, machineName, newMachineName, secret, accountName, groupName, newGroupName, newPassword, password, label, digest
    case virtualDevice, interfaceName, diskElement, interfaceElement, mediumPath, tagKey, tagPrefix, tagValue, ruleName, tagSelector, uuid
    case address, printable, localPath, selectingTag, eventObject, eventPrincipal, eventKinds, time, stateCursor, processorVendor
    case processorModel, processorFeatures, entityTags, reason, serverNames, configuration, usagePeriod, usageStep, bootOrder, description
    case configurationVersion, repositoryName, volumeName, newVolumeName, templateName, folder, storedPath, thinPool, url
    case backupName, backupIdentifier, timeOfDay, factorSecret, factorCode
    case addressSpan, deviceName, deviceAddress, managersValue
    case hostName, publicKey, ipAddress, networkAddress, anyAddress, networkName, newNetworkName, addressRange, firewallRule, guestUser
    case userData, networkConfig, searchDomain, networkKind, searchText

    // The words of enumerations.
    case serverStatus, role, domainType, repositoryKind, repositoryStatus, volumeKind, newVolumeKind, volumeStatus, adoptedKind
    case adoptionStatus, imageFormat, packageType, machineStatus, machineIntent, machineOperation, onPowerOff, endAction, placementRefusal
    case crashAction, ruleScope, author
    case ruleKind, ruleStrength, tokenStatus, operatorRole, accountStatus, taskKind, taskStatus, eventKind, changedObject, objectChange
    case poolRefusal, problemType, eventTarget, principal, firmware, guestSystem, processorMode
}
