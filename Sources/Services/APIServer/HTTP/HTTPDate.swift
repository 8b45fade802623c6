import PoolModel
import SystemBasics

/// The text of the header Date (RFC 9110 §5.6.7). It is created once per second.
struct HTTPDate {
    private var second: Int64 = -1
    private var text = ""

    mutating func text(at time: PoolTime) -> String {
        let now = time.milliseconds / 1_000
        guard now != second else { return text }
        second = now
        text = CalendarTime.text(Int(now), "%a, %d %b %Y %H:%M:%S GMT")
        return text
    }
}
