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
            "smb://a/b,\u{301}ro", "smb://a/b\\..", "smb://a/b\"", "smb://a/b\u{9B}",
        ])
    func hostile(address: String) { #expect(StorageSource(address: address)?.fault == Message.sourceAddressInvalid) }

    @Test(
        "a share or an export can have any name, which an agent of format 1 does not get",
        arguments: ["smb://a/Données", "smb://a/R&D", "smb://a/Backup (old)/-x", "smb://a/共有", "nfs://a/vol/café", "nfs://[::1]/vol:1"])
    func anyName(address: String) throws {
        let source = try #require(StorageSource(address: address))
        let plain = try #require(StorageSource(address: "smb://a/iso$/old disks"))
        let repository = RepositoryReference.numbered(RepositoryID(1))

        #expect(source.description == address && source.faultOfConnection == nil)
        #expect(PoolCommand.repository(repository, .source(source)).minimumFormat == 2)
        #expect(PoolCommand.repository(repository, .source(plain)).minimumFormat == 1)
    }

    @Test("a key of Ceph loses the spaces around it, and a password keeps them")
    func spaces() {
        #expect(StorageSource(address: "ceph://a/vms", user: "ovm", secret: " AQ== \t")?.secret == "AQ==")
        #expect(StorageSource(address: "smb://a/iso", user: "ovm", secret: " a ")?.secret == " a ")
    }

    @Test("a key of Ceph adds no option of the kernel")
    func key() throws {
        var source = try #require(StorageSource(address: "ceph://a,b:6789/vms", user: "ovm", secret: "AQ+/=="))
        #expect(source.fault == nil)

        source.secret = "AQ,ro"
        #expect(source.fault?.code == Message.sourceCredentialsInvalid.code)
    }
}
