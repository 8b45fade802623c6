/// The command names of other tools for virtual machines (xl, xe, virsh, gnt-instance, pvesh, incus), with ours.
package enum FamiliarWord {
    /// Our names by theirs. The first existing one is used. It can include an option, after a blank.
    private static let ours: [String: [String]] = [
        "list": ["ls"], "info": ["show"], "describe": ["show"], "get": ["show"], "status": ["show"], "log": ["ls"], "logs": ["ls"],
        "remove": ["delete"], "del": ["delete"], "revoke": ["delete"], "passwd": ["password"], "rotate": ["rotate-token"],
        "new": ["create"], "define": ["create"], "modify": ["set"], "config": ["set"],
        "startup": ["start"], "boot": ["start"], "run": ["start"], "shutdown": ["stop"], "halt": ["stop"], "poweroff": ["stop"],
        "destroy": ["stop --force"], "kill": ["stop --force"], "restart": ["reboot"], "reset": ["reboot --force"], "save": ["suspend"],
        "restore": ["resume"], "managedsave": ["suspend"], "hibernate": ["suspend"], "evacuate": ["maintenance on"], "move": ["migrate"],
        "live-migrate": ["migrate"],
        "drain": ["maintenance on"], "abort": ["cancel"], "wait": ["watch"],
    ]

    /// Returns the command in `commands` that `word` most likely means; nil if there is none.
    package static func meaning(of word: String, among commands: [String]) -> String? {
        ours[word]?.first { phrase in phrase.split(separator: " ").first.map { commands.contains(String($0)) } ?? false }
    }
}
