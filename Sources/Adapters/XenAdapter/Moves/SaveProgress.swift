/// An event in the progress messages of libxl's save helper. Xen 4.17 and 4.20 have the same ones (xg_sr_save.c).
enum SaveProgress: Hashable, Sendable {
    case roundBegan(pages: Int)
    case roundEnded
    case guestSuspended

    /// A round reports each 1,024 pages, beginning with none, and at last all of them. Without live migration, it has no number.
    static func read(_ doing: String, done: UInt, total: UInt) -> [SaveProgress] {
        if doing == "Domain now suspended" { return [.guestSuspended] }
        guard doing == "Frames" || doing.hasPrefix("Frames iteration ") else { return [] }
        var events: [SaveProgress] = []
        if done == 0 { events.append(.roundBegan(pages: Int(clamping: total))) }
        if done == total { events.append(.roundEnded) }
        return events
    }
}
