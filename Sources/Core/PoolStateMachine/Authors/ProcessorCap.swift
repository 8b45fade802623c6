package import PoolModel
import VMConfigFile

/// The limit of a machine's processor time. Only its vm.cfg has it.
package enum ProcessorCap {
    package static let key: String = "cap"

    /// The limit in hundredths of one CPU. Nil if the text has none that Xen would get.
    package static func of(_ configuration: String) -> Int? {
        // Most texts lack the key, and a search costs less than the parser.
        guard configuration.contains(bytes: Array(key.utf8)) else { return nil }
        let settings: DomainSettings
        do { settings = try DomainConfigurationText.parse(configuration, file: "vm.cfg").settings } catch { return nil }
        guard let value: SettingValue = settings.others.last(where: { $0.key == key })?.value else { return nil }
        if case .list = value { return nil }
        return Int(value.flatText).flatMap { (1...65_535).contains($0) ? $0 : nil }
    }

    /// The limit that the machine gets at its next start.
    static func next(of machine: VirtualMachine) -> Int? { of(machine.nextStart?.configuration ?? machine.configuration) }

    /// The limit that a rollback and a restore must keep. Nil unless a manager has set it.
    package static func kept(by machine: VirtualMachine) -> Int? { machine.authors[.cap] == .manager ? next(of: machine) : nil }

    /// The present vm.cfg with a manager's limit that waits for the next start. Nil if none waits, or if the text cannot take it.
    static func configurationWithWaitingCap(of machine: VirtualMachine) -> String? {
        guard let cap: Int = kept(by: machine), of(machine.configuration) != cap else { return nil }
        let text: String
        do {
            text = try DomainConfigurationText.parse(machine.configuration, file: "vm.cfg").setting([ValueEdit(key, .number(cap))])
        } catch {
            return nil
        }
        return text.utf8.count <= PoolLimits.configurationBytes ? text : nil
    }
}
