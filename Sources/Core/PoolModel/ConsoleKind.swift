/// A console of a virtual machine that an operator can open.
package enum ConsoleKind: String, Hashable, Sendable, CaseIterable {
    /// The text console: the guest's output and the operator's input.
    case text
    /// The display: the remote framebuffer protocol (RFC 6143) of the machine's VNC server.
    case display
    /// The display for one picture. It takes no keys and no pointer, and ends after some seconds.
    case thumbnail
    /// The stored output of the text console. It takes no input and ends by itself.
    case log
}
