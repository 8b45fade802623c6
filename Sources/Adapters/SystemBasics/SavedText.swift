import CLinuxFiles
import FoundationEssentials
import Glibc

/// Turns the bytes of a file that a person has saved into text. Each line of that text ends with a line feed, also after CRLF.
package enum SavedText {
    package enum Failure: Error, Hashable {
        case system(FileStream.Failure)
        case tooLarge(mebibytes: Int)
        case notUnicode
        case unknownEncoding(String)
        case notInEncoding(String)

        /// The rest of a sentence that begins with the file's name.
        package var cause: String {
            switch self {
            case .system(let failure): "cannot be read: \(failure.reason)"
            case .tooLarge(let mebibytes): "is larger than \(mebibytes) MiB"
            case .notUnicode: "is no text in UTF-8, or in UTF-16 with a byte order mark"
            case .unknownEncoding(let name): "declares the encoding \(name), which iconv does not know"
            case .notInEncoding(let name): "declares the encoding \(name), but has other bytes"
            }
        }

        /// One sentence.
        package var advice: String {
            switch self {
            case .system: "Check its name and its permissions."
            case .tooLarge: "Check that you chose the right file."
            case .notUnicode: "Save it as UTF-8."
            case .unknownEncoding, .notInEncoding: "Save it as UTF-8, and write that name into its declaration."
            }
        }
    }

    /// Reads UTF-8, or the encoding that a byte order mark names. The text does not have the mark.
    package static func decode(_ bytes: [UInt8]) throws(Failure) -> String {
        // Foundation honours the mark only for the path of a regular file. It refuses a pipe, and it has no limit of size.
        let copy: FileStream = FileStream(ovm_memory_file("text"))
        guard copy.descriptor >= 0 else { throw .system(FileStream.Failure(code: errno)) }
        defer { copy.close() }
        do throws(FileStream.Failure) { try copy.write(bytes) } catch { throw .system(error) }
        var encoding: String.Encoding = .utf8
        do {
            return withLineFeeds(try String(contentsOfFile: "/proc/self/fd/\(copy.descriptor)", usedEncoding: &encoding).utf8)
        } catch {
            guard let cause = (error as? CocoaError)?.underlying as? POSIXError else { throw .notUnicode }
            throw .system(FileStream.Failure(code: cause.code.rawValue))
        }
    }

    /// Reads a file that declares its encoding.
    ///
    /// - Parameter name: a name from `iconv --list`, without a suffix such as `//IGNORE`.
    package static func decode(_ bytes: [UInt8], from name: String) throws(Failure) -> String {
        guard let converter = iconv_open("UTF-8", name), Int(bitPattern: converter) != -1 else { throw .unknownEncoding(name) }
        defer { iconv_close(converter) }
        var input: [CChar] = bytes.map { CChar(bitPattern: $0) }
        var output: [CChar] = Array(repeating: 0, count: 4 * bytes.count + 16)
        var left: Int = input.count
        var room: Int = output.count
        let isWhole: Bool = input.withUnsafeMutableBufferPointer { source in
            output.withUnsafeMutableBufferPointer { target in
                var from: UnsafeMutablePointer<CChar>? = source.baseAddress
                var to: UnsafeMutablePointer<CChar>? = target.baseAddress
                // The second call writes a letter that has waited for a combining sign.
                return iconv(converter, &from, &left, &to, &room) != -1 && iconv(converter, nil, nil, &to, &room) != -1
            }
        }
        guard isWhole else { throw .notInEncoding(name) }
        return withLineFeeds(output.dropLast(room).map { UInt8(bitPattern: $0) })
    }

    /// The lines without the spaces at their ends. A later line has a byte order mark if somebody has joined two files.
    package static func trimmedLines(of text: String) -> [String] {
        text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).map {
            String($0.trimmingPrefix("\u{FEFF}")).withoutOuterSpaces
        }
    }

    private static func withLineFeeds(_ utf8: some Collection<UInt8>) -> String {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(utf8.count)
        for byte in utf8 {
            if byte == UInt8(ascii: "\n"), bytes.last == UInt8(ascii: "\r") { bytes.removeLast() }
            bytes.append(byte)
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
