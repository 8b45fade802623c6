import PoolModel

extension WireMessage {
    init(_ message: Message) {
        self.init()
        guard !message.isEmpty else { return }
        code = message.code
        parts = message.arguments.map { WireMessage($0.value, named: $0.name) }
    }

    private init(_ known: MessageValue, named name: String = "") {
        self.init()
        switch known {
        case .text(let known): text = known
        case .number(let known): number = known
        case .flag: flag = true
        case .mebibytes(let size): mebibytes = UInt64(size.count)
        case .rate(let rate): kilobitsPerSecond = UInt64(rate.count)
        case .message(let message): self = WireMessage(message)
        case .list(let values): (list, parts) = (true, values.map { WireMessage($0) })
        }
        self.name = name
    }

    /// The message, whether or not this program knows its code.
    func model() throws(WireError) -> Message {
        guard value != nil else { return .empty }
        // Each value has a few bytes at least, so this limit ends the work on a huge message early.
        var values = PoolLimits.storedMessageBytes / 4
        guard case .message(let message) = try decoded(depth: 1, &values), message.size <= PoolLimits.storedMessageBytes else {
            throw .outOfRange("message")
        }
        return message
    }

    private func decoded(depth: Int, _ values: inout Int) throws(WireError) -> MessageValue {
        values -= 1
        guard values >= 0 else { throw .outOfRange("message") }
        switch value {
        case .text(let text):
            guard text.utf8.count <= PoolLimits.causeBytes else { throw .outOfRange("message.text") }
            return .text(text)
        case .number(let number): return .number(number)
        case .flag: return .flag
        case .mebibytes(let count): return .mebibytes(Mebibytes(Int(clamping: count)))
        case .kilobitsPerSecond(let count): return .rate(KilobitsPerSecond(Int(clamping: count)))
        case .list: return .list(try decodedParts(depth: depth, &values))
        case .code(let code):
            guard NameRule.accepts(code, longest: 64) else { throw .outOfRange("message.code") }
            guard parts.allSatisfy({ NameRule.accepts($0.name, longest: 64) }), Set(parts.map(\.name)).count == parts.count else {
                throw .outOfRange("message.name")
            }
            let arguments = zip(parts, try decodedParts(depth: depth, &values)).map { Message.Argument($0.name, $1) }
            return .message(Message(code: code, arguments: arguments))
        case nil: throw .unknown("message.value")
        }
    }

    private func decodedParts(depth: Int, _ values: inout Int) throws(WireError) -> [MessageValue] {
        guard depth <= PoolLimits.storedMessageDepth else { throw .outOfRange("message.parts") }
        var result: [MessageValue] = []
        for part in parts { result.append(try part.decoded(depth: depth + 1, &values)) }
        return result
    }
}

extension WireHostSettings {
    init(_ known: [HostSetting]) {
        self.init()
        settings = known.map { setting in
            var wire = WireHostSetting()
            switch setting {
            case .key(let key): wire.key = key
            case .disk(let device, let parameters): (wire.disk, wire.parameters) = (device, parameters)
            case .interface(let device, let parameters): (wire.interface, wire.parameters) = (device, parameters)
            case .more(let count): wire.more = UInt32(clamping: count)
            case .display: wire.display = true
            case .invalidConfiguration: wire.invalidConfiguration = true
            }
            return wire
        }
    }

    func model() throws(WireError) -> [HostSetting] {
        try settings.map { (wire) throws(WireError) in
            switch wire.setting {
            case .key(let key): .key(key)
            case .disk(let device): .disk(device, parameters: wire.parameters)
            case .interface(let device): .interface(device, parameters: wire.parameters)
            case .more(let count): .more(Int(count))
            case .display: .display
            case .invalidConfiguration: .invalidConfiguration
            case nil: throw .unknown("host_setting.setting")
            }
        }
    }
}
