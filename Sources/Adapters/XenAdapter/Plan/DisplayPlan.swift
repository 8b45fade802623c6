import VMConfigFile

/// A secret that prints as asterisks.
package struct SecretText: Hashable, Sendable, CustomStringConvertible, CustomDebugStringConvertible, CustomReflectable {
    package let text: String

    package init(_ text: String) { self.text = text }

    package var description: String { "***" }
    package var debugDescription: String { "***" }
    package var customMirror: Mirror { Mirror(self, children: []) }
}

/// A screen and its remote access.
package struct DisplayPlan: Hashable, Sendable {
    package var vnc: Bool?
    /// The address, optionally followed by `:DISPLAY`. libxl's default is 127.0.0.1.
    package var listen: String?
    package var password: SecretText?
    /// The display number. Number 0 is port 5900.
    package var number: Int?
    /// Whether to use the first free number.
    package var findsUnused: Bool?
    package var keymap: String?
    package var sdl: Bool?
    package var openGL: Bool?

    package init() {}

    /// Whether only this server could reach the display.
    var isLocal: Bool { listen.map { $0.isEmpty || $0.hasPrefix("127.") || $0.hasPrefix("localhost") } ?? true }

    /// Whether the vm.cfg chooses a port, with `vncdisplay` or at the end of `vnclisten`.
    var hasNumber: Bool { number != nil || listen?.contains(":") == true }

    mutating func serve(at socket: String) {
        // libxl passes an address with a colon to QEMU as it is.
        if isLocal {
            listen = "unix:\(socket)"
            number = nil
            findsUnused = false
        }
    }

    /// The screens that a configuration describes.
    struct Screens {
        /// The screen described by the keys `vnc`, `vnclisten` and so on.
        var top = DisplayPlan()
        var isTopGiven = false
        /// The screens described by `vfb`.
        var framebuffers: [DisplayPlan] = []

        /// All screens of a domain without emulated hardware.
        var all: [DisplayPlan] { top.vnc == true || top.sdl == true ? framebuffers + [top] : framebuffers }
    }

    static func all(keys: inout ConfigurationKeys) -> Screens {
        var screens = Screens()
        // A keyboard layout alone does not create a screen.
        screens.isTopGiven = ["vnc", "vnclisten", "vncpasswd", "vncdisplay", "vncunused", "sdl"].contains { keys.has($0) }
        screens.top.readTop(&keys)
        if case .list(let elements) = keys.take("vfb") {
            for (index, element) in elements.enumerated() {
                var display = DisplayPlan()
                display.readFramebuffer(element.flatText, index, &keys)
                screens.framebuffers.append(display)
            }
        }
        return screens
    }

    private mutating func readTop(_ keys: inout ConfigurationKeys) {
        vnc = keys.flag("vnc")
        listen = keys.text("vnclisten")
        password = keys.text("vncpasswd").map { SecretText($0) }
        number = keys.number("vncdisplay", 0...59_635)
        findsUnused = keys.flag("vncunused")
        keymap = keys.text("keymap")
        sdl = keys.flag("sdl")
        openGL = keys.flag("opengl")
    }

    private mutating func readFramebuffer(_ text: String, _ index: Int, _ keys: inout ConfigurationKeys) {
        for part in text.split(separator: ",") {
            let pair = part.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            let word = String(pair[0].filter { $0 != " " })
            let value = pair.count == 2 ? String(pair[1]) : ""
            guard !value.isEmpty else { continue }
            if !set(word, value) {
                let shown = ForeignText.shown(word, longest: 40)
                let isKnown = ["type", "vnc", "sdl", "opengl", "vncunused", "vncdisplay"].contains(word)
                let reason = isKnown ? "its value is not valid" : "ovm does not support it"
                keys.warn("vfb", element: index, "The parameter `\(shown)` in `vfb` is ignored, because \(reason).")
            }
        }
    }

    private mutating func set(_ word: String, _ value: String) -> Bool {
        switch word {
        case "type" where value == "vnc" || value == "sdl":
            if value == "vnc" { vnc = true } else { sdl = true }
        case "vnc" where value == "0" || value == "1": vnc = value == "1"
        case "sdl" where value == "0" || value == "1": sdl = value == "1"
        case "opengl" where value == "0" || value == "1": openGL = value == "1"
        case "vncunused" where value == "0" || value == "1": findsUnused = value == "1"
        case "vnclisten": listen = value
        case "vncpasswd": password = SecretText(value)
        case "keymap": keymap = value
        case "vncdisplay":
            guard let display = Int(value), (0...59_635).contains(display) else { return false }
            number = display
        default: return false
        }
        return true
    }
}
