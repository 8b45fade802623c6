import Glibc
import VMConfigFile

/// The limit on processor time for the edit of a text of 64 KiB, in nanoseconds. Quadratic work needs seconds.
private let allowance = 400_000_000

/// The byte between the text and the new value. No accepted text contains it.
private let separator: UInt8 = 0x1F

/// libFuzzer calls this function with each input: a vm.cfg, and perhaps a new description. An edit must change only its own key.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzEditor(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let parts = UnsafeBufferPointer(start: start, count: count).split(separator: separator, maxSplits: 1, omittingEmptySubsequences: false)
    guard let text = String(validating: parts[0], as: UTF8.self), let before = settings(of: text) else { return 0 }
    let uuid = "0004fb00-0006-0000-1c2d-000000000001"
    check(ValueEdit("uuid", .text(uuid)), of: text, before) { $0.uuid = uuid }
    let words = parts.count > 1 ? String(decoding: parts[1], as: UTF8.self) : "x"
    check(ValueEdit("OVM_description", .text(words)), of: text, before) { $0.oracle.summary = words }
    if count % 64 == 0 { checkTime(text) }
    return 0
}

private func check(_ edit: ValueEdit, of text: String, _ before: DomainSettings, _ change: (inout DomainSettings) -> Void) {
    let edited: String
    do { edited = try DomainConfigurationText.parse(text, file: "vm.cfg").setting([edit]) } catch {
        // A foreign value may be refused. The edit of an accepted text with a plain value must work.
        precondition(edit.key != "uuid", "the edit is refused: \(error.message)")
        return
    }
    guard var after = settings(of: edited) else { return }
    var expected = before
    change(&expected)
    (expected.keyOrder, after.keyOrder) = ([], [])
    // The reader keeps an empty value among the other settings.
    expected.others.removeAll { $0.key == edit.key }
    after.others.removeAll { $0.key == edit.key }
    if expected.oracle.summary == "" { expected.oracle.summary = after.oracle.summary }
    precondition(after == expected, "the edit of \(edit.key) has changed something else:\n\(edited)")
}

/// Repeats the last line of the text without its line end, and the whole text, up to the limit of a vm.cfg.
private func checkTime(_ text: String) {
    for piece in [String(text.split(separator: "\n").last ?? "#"), text] {
        let long = text + "\n" + String(repeating: piece, count: 60_000 / piece.utf8.count)
        let begun = processorTime()
        do { _ = try DomainConfigurationText.parse(long, file: "vm.cfg").setting([ValueEdit("memory", .number(64))]) } catch {
            precondition(!error.cause.isEmpty)
        }
        let taken = processorTime() - begun
        precondition(taken < allowance, "the edit of \(long.utf8.count) bytes took \(taken / 1_000_000) ms of processor time")
    }
}

private func settings(of text: String) -> DomainSettings? {
    do { return try DomainConfigurationText.parse(text, file: "fuzz.cfg").settings } catch { return nil }
}

/// The processor time of this thread, in nanoseconds. Other programs hardly change it.
private func processorTime() -> Int {
    var time = timespec()
    precondition(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time) == 0, "the clock of the thread cannot be read")
    return time.tv_sec * 1_000_000_000 + time.tv_nsec
}
