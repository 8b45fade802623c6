import APIDocuments
import PoolModel
import PoolRequests
import PoolStateMachine

/// The requested page of a list: `limit` elements after the element `after`.
///
/// The list may change between two pages. An element that stays is still shown exactly once, because the order depends only on its name or
/// number, which never changes.
struct ListPage<Key: Comparable & Sendable>: Sendable {
    let limit: Int
    let after: Key?

    /// - Parameters:
    ///   - most: the greatest number of elements in one answer.
    ///   - read: converts the `next` of an earlier answer into a key.
    init(
        _ request: APIRequest, most: Int = APILimits.listElements, read: (String) -> Key?
    ) throws(APIRefusal) {
        limit =
            try request.query["limit"].map { (text) throws(APIRefusal) in
                guard let limit = Int(text), (1...most).contains(limit) else {
                    throw .badField("limit", text, expected: "a number from 1 to \(most)")
                }
                return limit
            } ?? most
        after = try request.query["after"].map { (text) throws(APIRefusal) in
            guard let key = read(text) else {
                throw .badField("after", text, expected: "the value of `next` from the previous response")
            }
            return key
        }
    }

    /// Returns the elements of the page in the order of their keys. If more elements follow, also returns the last key.
    func cut<Elements: Collection>(
        _ elements: Elements, by key: (Elements.Element) -> Key
    ) -> (elements: [Elements.Element], next: Key?) {
        // A page is short, and the elements are large. So only the least keys are sorted, and only their elements are copied.
        var found: [(key: Key, place: Elements.Index)] = []
        var count = 0
        var bound: Key?
        func keepLeast() {
            found.sort { $0.key < $1.key }
            found.removeLast(max(0, found.count - limit))
            if found.count == limit { bound = found.last?.key }
        }
        for place in elements.indices {
            let key = key(elements[place])
            if let after, key <= after { continue }
            count += 1
            if let bound, key > bound { continue }
            found.append((key, place))
            if found.count >= 2 * limit + 100 { keepLeast() }
        }
        keepLeast()
        return (found.map { elements[$0.place] }, count > found.count ? found.last?.key : nil)
    }
}

extension ListPage where Key == UInt64 {
    /// Creates a page for a list that is ordered by number.
    init(_ request: APIRequest) throws(APIRefusal) {
        try self.init(request) { text in UInt64(text).flatMap { $0 <= Int64.max ? $0 : nil } }
    }
}
