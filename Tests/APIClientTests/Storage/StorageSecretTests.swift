import APIClient
import Testing

@Suite("The arguments of shared storage")
struct StorageSecretTests {
    @Test("a file has one line, or a keyring with the user")
    func readsSecrets() {
        let keyring = "[client.admin]\n\tkey = AA==\n[client.ovm]\n\tkey = BB==\n\tcaps mon = \"profile rbd\"\n"

        #expect(StorageSecret.read("[a] b=\r\n", user: "ovm") == "[a] b=")
        #expect(StorageSecret.read(" a b \n \n", user: "ovm") == " a b ")
        #expect(StorageSecret.read(keyring, user: "ovm") == "BB==")
        #expect(StorageSecret.read(keyring, user: "other") == nil)
        #expect(StorageSecret.read(keyring, user: nil) == nil)
    }

    @Test("an address gives the default name")
    func names() {
        #expect(StorageName.repository(at: "nfs://nas/vol/vms") == "vms")
        #expect(StorageName.repository(at: "san:36001405000ABCDEF") == "san-abcdef")
    }
}
