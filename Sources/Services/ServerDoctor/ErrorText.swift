import Glibc

/// The C library's words for the values of `errno`.
enum ErrorText {
    static func of(_ code: Int32) -> String { String(cString: strerror(code)) }
}
