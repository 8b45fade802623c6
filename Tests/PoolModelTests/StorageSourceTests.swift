import PoolModel
import Testing

@Suite("The addresses of storage") struct StorageSourceTests {
    @Test("an address keeps its spelling", arguments: ["nfs://nas/vol/vms", "nfs://[fd00::1]:2049/", "nfs://nas", "smb://files/iso$/a"])
    func spelling(address: String) throws {
        let source = try #require(StorageSource(address: address))

        #expect(source.description == address && source.fault == nil)
    }

    @Test("an address of NFS can choose the version", arguments: ["3", "4.1", "4.2"])
    func version(version: String) throws {
        let source = try #require(StorageSource(address: "nfs://nas/vms?version=\(version)"))

        #expect(source == StorageSource(kind: .nfs, hosts: ["nas"], path: "/vms", version: version))
        #expect(StorageSource(address: source.addressWithVersion) == source)
    }

    @Test(
        "no other option of an address is dropped",
        arguments: [
            "nfs://a/b?version=", "nfs://a/b?version=4", "nfs://a/b?vers=3", "nfs://a/b?version=3?version=3", "smb://a/b?version=3",
        ])
    func otherOptions(address: String) { #expect(StorageSource(address: address)?.fault == Message.sourceAddressInvalid) }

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
