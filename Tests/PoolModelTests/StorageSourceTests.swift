import PoolModel
import Testing

@Suite("The addresses of storage") struct StorageSourceTests {
    @Test("an address keeps its spelling", arguments: ["nfs://nas/vol/vms", "nfs://[fd00::1]:2049/", "nfs://nas", "smb://files/iso$/a"])
    func spelling(address: String) throws {
        let source = try #require(StorageSource(address: address))

        #expect(source.description == address && source.fault == nil)
    }

    @Test("a WWN gets the name that multipath uses", arguments: ["", "0x", "naa.", "3"])
    func worldWideName(prefix: String) {
        #expect(StorageSource(address: "san:\(prefix)5000C500A1B2C3D4")?.path == "35000c500a1b2c3d4")
    }

    @Test(
        "no part can be an option or a separator",
        arguments: [
            "nfs://-o/a", "nfs://a,b/c", "nfs://a/b,soft", "nfs://a/../b", "smb://u:p@a/b", "smb://a/b\nc", "san:-f", "iscsi://a,a",
        ])
    func hostile(address: String) { #expect(StorageSource(address: address)?.fault == Message.sourceAddressInvalid) }

    @Test("a key of Ceph adds no option of the kernel")
    func key() throws {
        var source = try #require(StorageSource(address: "ceph://a,b:6789/vms", user: "ovm", secret: "AQ+/=="))
        #expect(source.fault == nil)

        source.secret = "AQ,ro"
        #expect(source.fault?.code == Message.sourceCredentialsInvalid.code)
    }
}
