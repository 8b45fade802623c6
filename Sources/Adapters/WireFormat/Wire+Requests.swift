import PoolModel
import SwiftProtobuf

import struct FoundationEssentials.Data

// Requests about one object, and the references to objects.

extension WireMachineRequest {
    init(_ machine: MachineReference, _ request: MachineRequest) {
        self.init()
        self.machine = WireField.text(machine)
        switch request {
        case .start: start = true
        case .stop(let mode): stop = WireShutdownMode(mode)
        case .reboot(let mode): reboot = WireShutdownMode(mode)
        case .pause: pause = true
        case .unpause: unpause = true
        case .suspend: suspend = true
        case .resume: resume = true
        case .migrate(let wish): migrate = WireMigrateMachine(wish)
        case .change(let change): self.change = WireChangeMachine(change)
        case .changeDevice(let change): changeDevice = WireChangeDevice(change)
        case .snapshot(let request): snapshot = WireSnapshotRequest(request)
        case .guest(let request): guest = WireGuestRequest(request)
        case .putTag(let key, let value):
            putTag = .with {
                $0.key = key.text
                $0.value = value
            }
        case .deleteTag(let key): deleteTag = key.text
        case .openConsole(let epoch, let kind): openConsole = WireOpenConsole(epoch, kind)
        case .export(let request): export = WireExportRequest(request)
        case .resetStatus: resetStatus = true
        case .lock(let isOn): lock = isOn
        case .assign(let owner, let group):
            assign = .with {
                if let owner { $0.owner = WireField.text(owner) }
                if let group { $0.group = WireField.text(group) }
            }
        case .delete(withDisks: false): delete = true
        case .delete(withDisks: true): deleteWithDisks = true
        }
    }

    func model() throws(WireError) -> MachineRequest {
        switch request {
        case .start: return .start
        case .stop(let mode): return .stop(try mode.model())
        case .reboot(let mode): return .reboot(try mode.model())
        case .pause: return .pause
        case .unpause: return .unpause
        case .suspend: return .suspend
        case .resume: return .resume
        case .migrate(let wish): return .migrate(try wish.model())
        case .change(let change): return .change(try change.model())
        case .changeDevice(let change): return .changeDevice(try change.model())
        case .snapshot(let wire): return .snapshot(try wire.model())
        case .guest(let wire): return .guest(try wire.model())
        case .putTag(let tag): return .putTag(try WireField.tagKey(tag.key, "tag.key"), tag.value)
        case .deleteTag(let key): return .deleteTag(try WireField.tagKey(key, "tag.key"))
        case .openConsole(let console): return .openConsole(PlacementEpoch(console.epoch), try console.kindModel())
        case .export(let wire): return .export(try wire.model())
        case .resetStatus: return .resetStatus
        case .lock(let isOn): return .lock(isOn: isOn)
        case .assign(let wire):
            return .assign(
                owner: wire.hasOwner ? try WireField.account(wire.owner) : nil, group: wire.hasGroup ? try WireField.group(wire.group) : nil
            )
        case .delete: return .delete(withDisks: false)
        case .deleteWithDisks: return .delete(withDisks: true)
        case nil: throw .unknown("machine.request")
        }
    }
}

extension WireMemberRequest {
    init(_ server: MemberReference, _ request: MemberRequest) {
        self.init()
        self.server = WireField.text(server)
        switch request {
        case .maintenance(let isOn): maintenance = isOn
        case .declareDead(let session): declareDead = session.number
        case .fence(let session): fence = session.number
        case .rename(let name): rename = name.text
        case .remove: remove = true
        }
    }

    func model() throws(WireError) -> MemberRequest {
        switch request {
        case .maintenance(let isOn): return .maintenance(isOn: isOn)
        case .declareDead(let session): return .declareDead(SessionNumber(session))
        case .fence(let session): return .fence(SessionNumber(session))
        case .rename(let name): return .rename(try WireField.serverName(name, "server.rename"))
        case .remove: return .remove
        case nil: throw .unknown("server.request")
        }
    }
}

extension WireRuleRequest {
    init(_ rule: RuleReference, _ request: RuleRequest) {
        self.init()
        self.rule = WireField.text(rule)
        switch request {
        case .change(let change): self.change = WireChangeRule(change)
        case .delete: delete = true
        }
    }

    func model() throws(WireError) -> RuleRequest {
        switch request {
        case .change(let change): return .change(try change.model())
        case .delete: return .delete
        case nil: throw .unknown("rule.request")
        }
    }
}

extension WireField {
    /// Returns a name, or `#` and a number. No name begins with `#`.
    static func text<Name: CustomStringConvertible, Number: CustomStringConvertible>(_ reference: Reference<Name, Number>) -> String {
        switch reference {
        case .named(let name): name.description
        case .numbered(let number): "#\(number)"
        }
    }

    static func machine(_ text: String) throws(WireError) -> MachineReference {
        if let number = number(text) { return .numbered(VirtualMachineID(number)) }
        return .named(try machineName(text, "machine"))
    }

    static func member(_ text: String) throws(WireError) -> MemberReference {
        if let number = number(text) { return .numbered(try server(number, "server")) }
        return .named(try serverName(text, "server"))
    }

    static func rule(_ text: String) throws(WireError) -> RuleReference {
        if let number = number(text) { return .numbered(RuleID(number)) }
        guard let name = RuleName(text) else { throw .outOfRange("rule") }
        return .named(name)
    }

    static func account(_ text: String) throws(WireError) -> AccountReference {
        if let number = number(text) { return .numbered(AccountID(number)) }
        guard NameRule.acceptsAccount(text) else { throw .outOfRange("account") }
        return .named(text)
    }

    static func group(_ text: String) throws(WireError) -> GroupReference {
        if let number = number(text) { return .numbered(GroupID(number)) }
        return .named(try groupName(text))
    }

    static func groupName(_ text: String) throws(WireError) -> GroupName {
        guard let name = GroupName(text) else { throw .outOfRange("group") }
        return name
    }

    static func number(_ text: String) -> UInt64? { text.utf8.first == UInt8(ascii: "#") ? UInt64(text.dropFirst()) : nil }
}
