import Glibc

/// Writes times as text. The program sets no locale, so the names of days and months are English.
package enum CalendarTime {
    /// - Parameters:
    ///   - seconds: the time since 1970.
    ///   - format: a format of strftime(3), for a text of less than 64 bytes.
    ///   - isLocal: whether the text has the time zone of this computer instead of UTC.
    package static func text(_ seconds: Int, _ format: String, isLocal: Bool = false) -> String {
        // In a static build, a hidden module of Foundation may own the members of `tm`. So this code names none of them.
        withUnsafeTemporaryAllocation(of: tm.self, capacity: 1) { room in
            var moment = time_t(seconds)
            guard let parts = room.baseAddress, (isLocal ? localtime_r(&moment, parts) : gmtime_r(&moment, parts)) != nil else { return "" }
            var bytes = [UInt8](repeating: 0, count: 64)
            let count = strftime(&bytes, bytes.count, format, parts)
            return String(decoding: bytes[..<count], as: UTF8.self)
        }
    }
}
