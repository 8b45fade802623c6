/// Makes names that the pool accepts, each one once.
struct OracleNames {
    private static let longestMachine = 80
    private static let longestVolume = 100

    private var machines: Names
    private var templates: Names
    private var volumes: Names

    init(_ present: OracleRepository.Present) {
        machines = Names(taken: present.machineNames)
        templates = Names(taken: present.templateNames)
        volumes = Names(taken: present.volumeNames)
    }

    mutating func machine(_ text: String, isTemplate: Bool) -> String {
        if isTemplate { return templates.add(text, Self.longestMachine) }
        // The pool reads such a name as the UUID of a machine.
        let isUUID = text.split(separator: "-").map(\.count) == [8, 4, 4, 4, 12] && text.allSatisfy { $0.isHexDigit || $0 == "-" }
        return machines.add(isUUID ? "vm-\(text)" : text, Self.longestMachine)
    }

    /// Takes a name as it is. Returns nil if the name is taken, or if the pool does not accept it.
    mutating func exact(_ text: String, isTemplate: Bool) -> String? {
        let isFree = !(isTemplate ? templates : machines).taken.contains(text)
        return isFree && Self.tidy(text) == text && text.count <= Self.longestMachine ? machine(text, isTemplate: isTemplate) : nil
    }

    /// Joins the words of a name for people: `Payroll #2` is Payroll-2. Nil if the name has no ASCII letter or digit.
    static func tidy(_ text: String) -> String? {
        let words = text.split { !$0.isASCII || !($0.isLetter || $0.isNumber || "._".contains($0)) }
        let name = words.joined(separator: "-").drop { !$0.isLetter && !$0.isNumber }
        return name.isEmpty ? nil : String(name)
    }

    mutating func volume(_ text: String) -> String { volumes.add(text, Self.longestVolume) }

    static func take(_ text: String, from taken: inout Set<String>) -> String {
        var names = Names(taken: [])
        swap(&names.taken, &taken)
        defer { swap(&names.taken, &taken) }
        return names.add(text, text.count > longestMachine ? longestVolume : longestMachine)
    }

    /// Removes the number that Oracle VM Manager puts before a name: `12_web01` is web01.
    static func withoutNumber(_ name: String) -> String {
        let rest = name.drop { $0.isASCII && $0.isNumber }
        return rest.count < name.count && rest.first == "_" && rest.count > 1 ? String(rest.dropFirst()) : name
    }

    /// Returns the UUID of a machine whose vm.cfg has none. It is a hash (FNV-1a) of the folder, so it is always the same.
    static func uuid(of folder: String, in repository: String) -> String {
        let words = ["uuid", "more"].map { start in
            "\(start) \(repository)/\(folder)".utf8.reduce(0xCBF2_9CE4_8422_2325 as UInt64) { hash, byte in
                (hash ^ UInt64(byte)) &* 0x0000_0100_0000_01B3
            }
        }
        // Version 8 is for values that a program has computed (RFC 9562).
        let high = words[0] & 0xFFFF_FFFF_FFFF_0FFF | 0x8000
        let low = words[1] & 0x3FFF_FFFF_FFFF_FFFF | 0x8000_0000_0000_0000
        var text = ""
        for (index, digit) in (hexadecimal(high) + hexadecimal(low)).enumerated() {
            if [8, 12, 16, 20].contains(index) { text += "-" }
            text.append(digit)
        }
        return text
    }

    private static func hexadecimal(_ word: UInt64) -> String {
        let digits = String(word, radix: 16)
        return String(repeating: "0", count: 16 - digits.count) + digits
    }
}

/// The names of one kind of object.
private struct Names {
    var taken: Set<String>
    /// The last number that was added to a name.
    private var numbers: [String: Int] = [:]

    init(taken: Set<String>) { self.taken = taken }

    mutating func add(_ text: String, _ longest: Int) -> String {
        let allowed = text.map { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) ? $0 : "-" }
        let plain = allowed.drop { !$0.isLetter && !$0.isNumber }
        let base = plain.isEmpty ? "unnamed" : String(plain.prefix(longest))
        var name = base
        while !taken.insert(name).inserted {
            let number = numbers[base, default: 1] + 1
            numbers[base] = number
            let ending = "-\(number)"
            name = String(base.prefix(longest - ending.count)) + ending
        }
        return name
    }
}
