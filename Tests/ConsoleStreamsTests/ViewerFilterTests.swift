import Testing

@testable import ConsoleStreams

@Suite("A thumbnail passes no input to the guest")
struct ViewerFilterTests {
    private static let handshake = Array("RFB 003.008\n".utf8) + [1, 1]
    private static let pictureRequest: [UInt8] = [3, 0, 0, 0, 0, 0, 2, 128, 1, 224]

    @Test("the handshake and a request for a picture pass, also byte by byte")
    func passesViewer() {
        var filter = ViewerFilter()
        let bytes = Self.handshake + Self.pictureRequest

        #expect(bytes.flatMap { filter.pass([$0]) ?? [] } == bytes)
    }

    @Test("a key, the pointer, the clipboard and an extension end it", arguments: [4, 5, 6, 250, 251, 255] as [UInt8])
    func refusesInput(type: UInt8) {
        var filter = ViewerFilter()

        #expect(filter.pass(Self.handshake + Self.pictureRequest + [type, 1, 0, 0, 0, 0, 0, 65]) == nil)
    }

    @Test("it cannot push other viewers out, or switch on an extension")
    func dropsExtensions() {
        var filter = ViewerFilter()
        let version = Array("RFB 003.008\n".utf8)
        let sound: [UInt8] = [255, 255, 254, 253]

        #expect(filter.pass(version + [1, 0] + [2, 0, 0, 2, 0, 0, 0, 5] + sound) == version + [1, 1] + [2, 0, 0, 1, 0, 0, 0, 5])
    }
}
