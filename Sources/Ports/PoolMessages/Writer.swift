import PoolModel

/// Fills templates with the arguments of messages. It accepts each value for each argument, because a message may come from another agent.
struct Writer {
    private enum Voice {
        case both
        case commandLine
        case plain
    }

    private var wording = Wording()
    private var voice = Voice.both

    static func wording(of message: Message) -> Wording {
        var writer = Writer()
        writer.write(message)
        guard var remedy = writer.wording.remedy else { return writer.wording }
        (remedy.text, remedy.commandLine) = (trimmed(remedy.text), trimmed(remedy.commandLine))
        return Wording(detail: trimmed(writer.wording.detail), remedy: remedy.commandLine.isEmpty ? nil : remedy)
    }

    static func remedy(ofForeign text: String) -> Remedy {
        var writer = Writer()
        writer.write(Template.parts(ofForeignRemedy: text[...]), Message.empty)
        return writer.wording.remedy ?? Remedy()
    }

    private static func trimmed(_ text: String) -> String {
        var text = text.drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return String(text)
    }

    private mutating func write(_ message: Message) {
        if message.code == Message.foreignText.code, case .text(let text)? = message["text"] {
            return write(Template.parts(ofForeign: text), message)
        }
        if let template = Catalogue.templates[message.code] { return write(template.parts, message) }
        // A newer agent has made this message. Its code and its arguments still tell much.
        write(message.code)
        guard !message.arguments.isEmpty else { return }
        for (place, argument) in message.arguments.enumerated() {
            write("\(place == 0 ? " (" : ", ")\(argument.name): ")
            write(argument.value, [])
        }
        write(")")
    }

    private mutating func write(_ parts: [Template.Part], _ message: Message) {
        for part in parts {
            switch part {
            case .words(let words): write(words)
            case .argument(let name, let formats): if let value = message[name] { write(value, formats) }
            case .choice(let name, let test, let then, let otherwise): write(Self.passes(message[name], test) ? then : otherwise, message)
            case .voices(let commandLine, let plain):
                let former = voice
                voice = .commandLine
                write(commandLine, message)
                voice = .plain
                write(plain, message)
                voice = former
            case .beginRemedy: if wording.remedy == nil { wording.remedy = Remedy() }
            case .action(let action, let target):
                guard wording.remedy?.action == nil else { continue }
                wording.remedy?.action = Self.text(of: action, message)
                wording.remedy?.target = Self.text(of: target, message)
            }
        }
    }

    static func text(of parts: [Template.Part], _ message: Message) -> String? {
        var writer = Writer()
        writer.write(parts, message)
        return writer.wording.detail.isEmpty ? nil : writer.wording.detail
    }

    private mutating func writeFacts(of value: MessageValue) {
        switch value {
        case .message(let message): Self.append(Self.wording(of: message).detail, to: &wording.detail)
        case .list(let values): for element in values { writeFacts(of: element) }
        case .text, .number, .flag, .mebibytes, .rate: Self.append(value.description, to: &wording.detail)
        }
    }

    private mutating func writeAdvice(of value: MessageValue) {
        guard let advice: Remedy = Self.advice(of: value) else { return }
        var remedy: Remedy = wording.remedy ?? Remedy()
        Self.append(advice.text, to: &remedy.text)
        Self.append(advice.commandLine, to: &remedy.commandLine)
        if remedy.action == nil {
            remedy.action = advice.action
            remedy.target = advice.target
        }
        wording.remedy = remedy
    }

    private static func advice(of value: MessageValue) -> Remedy? {
        switch value {
        case .message(let message): wording(of: message).remedy
        case .list(let values): values.lazy.compactMap(advice(of:)).first
        case .text, .number, .flag, .mebibytes, .rate: nil
        }
    }

    private static func append(_ sentences: String, to text: inout String) {
        text += sentences.isEmpty || text.isEmpty || text.last == " " ? sentences : " \(sentences)"
    }

    private mutating func write(_ value: MessageValue, _ formats: [ArgumentFormat]) {
        if case .facts? = formats.first { return writeFacts(of: value) }
        if case .advice? = formats.first { return writeAdvice(of: value) }
        switch value {
        case .message(let message): write(message)
        case .list(let values):
            var (separator, lastSeparator) = (", ", ", ")
            for case .list(let between, let beforeLast) in formats { (separator, lastSeparator) = (between, beforeLast) }
            for (place, element) in values.enumerated() {
                if place > 0 { write(place == values.count - 1 ? lastSeparator : separator) }
                write(element, formats)
            }
        case .text, .number, .flag, .mebibytes, .rate: write(formats.reduce(value.description) { $1.applied(to: $0) })
        }
    }

    private mutating func write(_ words: String) {
        guard wording.remedy != nil else {
            if voice != .plain { wording.detail += words }
            return
        }
        if voice != .plain { wording.remedy?.commandLine += words }
        if voice != .commandLine { wording.remedy?.text += words }
    }

    private static func passes(_ value: MessageValue?, _ test: Template.Test) -> Bool {
        guard let value else { return false }
        let amount: Int64 =
            switch value {
            case .number(let number): number
            case .mebibytes(let size): Int64(size.count)
            case .rate(let rate): Int64(rate.count)
            case .list(let values): Int64(values.count)
            case .text, .flag, .message: 1
            }
        return switch test {
        case .isSet: amount != 0
        case .equals(let word): value.description == word
        case .exceeds(let limit): amount > limit
        }
    }
}
