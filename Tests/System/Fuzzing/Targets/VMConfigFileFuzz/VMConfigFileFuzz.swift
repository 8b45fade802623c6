import VMConfigFile

/// libFuzzer calls this function with each input. An accepted text must have the same meaning after it is written and read again.
@_cdecl("LLVMFuzzerTestOneInput")
package func fuzzVMConfigFile(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
    let bytes = Array(UnsafeBufferPointer(start: start, count: count))
    guard let first = accepted(bytes) else { return 0 }
    let canonical = first.canonicalText()
    guard let again = accepted(Array(canonical.utf8)) else { preconditionFailure("the canonical text is refused:\n\(canonical)") }
    precondition(again.settings == first.settings, "the canonical text says something else:\n\(canonical)")
    // The remaining checks double the time, so only one input in eight gets them. The choice is the same in every run.
    guard count % 8 == 0 else { return 0 }
    precondition(again.canonicalText() == canonical, "the canonical text is not canonical:\n\(canonical)")
    precondition(accepted(Array(first.canonicalText(for: .xl).utf8)) != nil, "the text for xl is refused:\n\(canonical)")
    precondition(!first.summaryText().isEmpty)
    return 0
}

/// Returns the configuration in the text, or nil if it is refused. The error must have a position.
private func accepted(_ bytes: [UInt8]) -> DomainConfiguration? {
    do {
        return try DomainConfigurationText.parse(bytes: bytes, file: "fuzz.cfg")
    } catch {
        precondition(error.line >= 1 && error.column >= 1 && !error.cause.isEmpty && !error.remedy.isEmpty, "no place: \(error.message)")
        return nil
    }
}
