extension DomainConfiguration {
    /// A canonical text, with the warnings that an operator should read before it replaces the original text.
    package struct Conversion: Hashable, Sendable {
        package let text: String
        /// Warnings about losses, and about settings that the new text leaves out or changes, in the order of the old text.
        package let warnings: [ConfigurationWarning]
    }

    /// Returns the canonical text for `reader`. The text is checked by reading it back.
    ///
    /// - Throws: an error if the new text is beyond a limit. It can be longer than the old text.
    package func converted(for reader: Reader) throws(DomainConfigurationError) -> Conversion {
        let text = canonicalText(for: reader)
        let start = SourcePosition(line: 1, column: 1)
        let again: DomainConfiguration
        do {
            again = try DomainConfigurationText.parse(text, file: file)
        } catch {
            throw DomainConfigurationError(
                file: file, at: start, cause: "The file would be too large after the conversion.", remedy: "Shorten the file.")
        }
        guard reader == .xl || again.settings == settings else {
            throw DomainConfigurationError(
                file: file, at: start, cause: "A bug in ovm prevents the conversion of this file.",
                remedy: "Report the bug, and include the file.")
        }
        let all = (warnings + losses(for: reader)).enumerated().sorted { left, right in
            (left.element.line, left.element.column, left.offset) < (right.element.line, right.element.column, right.offset)
        }
        return Conversion(text: text, warnings: all.map(\.element))
    }

    /// Returns warnings about what a text for `reader` leaves out or changes. Reading the old text does not give these warnings.
    private func losses(for reader: Reader) -> [ConfigurationWarning] {
        guard reader == .xl else { return [] }
        let written = Set(settings.keyOrder)
        var seen: Set<String> = []
        let lost = assignments.filter { assignment in
            !DomainSettings.canXLRead(assignment.key) && written.contains(assignment.key) && seen.insert(assignment.key).inserted
        }
        return lost.map { assignment in
            ConfigurationWarning(
                line: assignment.position.line, column: assignment.position.column,
                message: "xl cannot read the key `\(assignment.key)`, so the key is commented out in the converted file.")
        } + sharedDisks
    }

    /// Returns a warning for each disk whose access xl cannot read.
    private var sharedDisks: [ConfigurationWarning] {
        zip(settings.disks, positions(ofElementsIn: "disk")).filter { $0.0.access.isShared }.map { disk, position in
            let plain: DiskConfiguration.Access = disk.access == .sharedWrite ? .write : .read
            return ConfigurationWarning(
                line: position.line, column: position.column,
                message: """
                    The disk \(disk.virtualDevice) has the access mode \(disk.access.rawValue) (shared), which xl does not support. The \
                    converted file uses \(plain.rawValue), so the disk is no longer marked as shared.
                    """)
        }
    }

    /// Returns the position of each element of a list, with those that `+=` added.
    private func positions(ofElementsIn key: String) -> [SourcePosition] {
        let parts = assignments.filter { $0.key == key }
        let first = parts.lastIndex { $0.operation == .set } ?? parts.startIndex
        return parts[first...].flatMap { part -> [SourcePosition] in
            guard case .list(let elements) = part.value.content else { return [part.value.position] }
            return elements.map(\.position)
        }
    }
}
