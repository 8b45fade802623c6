extension DomainConfigurationText {
    /// Returns the text of a vm.cfg without passwords, for people who may not use the machine's screen.
    ///
    /// A text without passwords stays as it is. Otherwise the result is canonical, because comments and replaced assignments can have
    /// passwords too.
    package static func hidingPasswords(in text: String) -> String {
        let isMentioned = text.mentionsPassword
        // With an escape, the word can be written in another way.
        guard isMentioned || text.utf8.contains(UInt8(ascii: "\\")) else { return text }
        do throws(DomainConfigurationError) {
            var settings = try parse(text, file: "vm.cfg").settings
            let hidden = settings.others.map { $0.hidingPassword }
            guard isMentioned || hidden != settings.others else { return text }
            settings.others = hidden
            return settings.canonicalText()
        } catch {
            // A newer version accepted this text. Nobody knows where its passwords are.
            return
                """
                # The vm.cfg is not shown, because it may contain passwords that this version of ovm cannot mask. Update ovm on all \
                servers.\n
                """
        }
    }
}

extension StringProtocol {
    fileprivate var mentionsPassword: Bool { lowercased().contains("passw") }
}

extension ConfigurationSetting {
    private static let mask = "***"

    fileprivate var hidingPassword: ConfigurationSetting {
        let isPassword = key.mentionsPassword && !value.flatText.isEmpty
        return ConfigurationSetting(key: key, value: isPassword ? .text(Self.mask) : Self.hidden(value))
    }

    /// Hides the passwords in elements such as `type=vnc,vncpasswd=secret`.
    private static func hidden(_ value: SettingValue) -> SettingValue {
        switch value {
        case .number: return value
        case .list(let elements): return .list(elements.map(hidden))
        case .text(let text):
            guard text.mentionsPassword else { return value }
            var parts: [Substring] = []
            var isInPassword = false
            for part in text.split(separator: ",", omittingEmptySubsequences: false) {
                guard let mark = part.firstIndex(of: "=") else {
                    // After a password, this may be the rest of it.
                    if !isInPassword { parts.append(part) }
                    continue
                }
                isInPassword = part[..<mark].mentionsPassword
                parts.append(isInPassword && part[mark...] != "=" ? part[...mark] + mask : part)
            }
            return .text(parts.joined(separator: ","))
        }
    }
}
