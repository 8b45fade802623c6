import APIClient
import APIDocuments
import Foundation
import Testing
import VMConfigFile

@Suite("A vm.cfg as JSON")
struct ConfigurationJSONTests {
    @Test("the JSON has xl.cfg's keys, disks and interfaces as objects, numbers as numbers, and the warnings")
    func members() throws {
        let text = """
            name = "a\\"b"; memory = '64'; vcpus = 2; on_crash = 'preserve'
            disk = [ 'phy:/x,xvda,w!' ]
            vif = [ 'mac=00-16-3E-00-00-01,rate=1MB/s,vlan=7' ]
            warnings = [ 1, 'two', [ ] ]
            OVM_high_availability = True
            """
        let configuration = try DomainConfigurationText.parse(text, file: "t.cfg")
        let expected = """
            {"name": "a\\"b", "type": "pv", "memory": 64, "maxmem": 64, "vcpus": 2, "maxvcpus": 2, "on_crash": "preserve",
             "disk": [{"target": "/x", "format": "raw", "vdev": "xvda", "access": "w!", "cdrom": false}],
             "vif": [{"mac": "00:16:3e:00:00:01", "rate": "8Mb/s", "vlan": 7, "rate_kilobits": 8000}],
             "key:warnings": [1, "two", []], "OVM_high_availability": true,
             "warnings": [{"line": 4, "column": 1, "message": "\(try #require(configuration.warnings.first).message)"}]}
            """

        #expect(configuration.json == (try JSONDecoder().decode(JSONValue.self, from: Data(expected.utf8))))
    }

    @Test("the printed JSON has no character that controls a terminal")
    func controlCharacters() throws {
        let printed = try JSONPrinter.text(of: DomainConfigurationText.parse("name = 'a'; x = '\\x01\\x7f'", file: "t.cfg").json)

        #expect(printed.lowercased().contains(#""\u0001\u007f""#))
    }
}
