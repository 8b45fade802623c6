import AgentPorts
import Foundation
import PoolModel
import Testing

@testable import DiskImages

@Suite("ISO files for the first boot")
struct FirstBootTests {
    private static let instance = "6f2c0a4e-0000-4000-8000-000000000001"

    private func text(_ settings: FirstBoot, _ file: String) throws -> String? {
        try FirstBootDocuments(settings, instance: Self.instance).files.first { $0.name == file }?.text
    }

    @Test("a static address gets a network configuration of version 2 that fits every name of the interface")
    func writesNetwork() throws {
        let settings = FirstBoot(
            hostName: "web02", keys: ["ssh-ed25519 AAAA me@home"], address: "10.0.0.7/24", gateway: "10.0.0.1", nameServers: ["10.0.0.2"])

        #expect(
            try text(settings, "user-data") == """
                #cloud-config
                {
                  "ssh_authorized_keys" : [
                    "ssh-ed25519 AAAA me@home"
                  ]
                }

                """)
        #expect(
            try text(settings, "meta-data") == """
                {
                  "instance-id" : "\(Self.instance)",
                  "local-hostname" : "web02"
                }

                """)
        #expect(
            try text(settings, "network-config") == """
                {
                  "ethernets" : {
                    "eth0" : {
                      "addresses" : [
                        "10.0.0.7/24"
                      ],
                      "match" : {
                        "name" : "e*"
                      },
                      "nameservers" : {
                        "addresses" : [
                          "10.0.0.2"
                        ]
                      },
                      "routes" : [
                        {
                          "to" : "0.0.0.0/0",
                          "via" : "10.0.0.1"
                        }
                      ]
                    }
                  },
                  "version" : 2
                }

                """)
    }

    @Test("with DHCP the guest chooses its interface itself")
    func leavesDHCPToTheGuest() throws {
        #expect(try text(FirstBoot(hostName: "web02"), "network-config") == nil)
        #expect(try text(FirstBoot(hostName: "web02", nameServers: ["10.0.0.2"]), "network-config")?.contains("\"dhcp4\" : true") == true)
    }

    @Test("no value can add a key, whatever it contains")
    func escapes() throws {
        let hostile = "ssh-rsa A\"\n  ]\n}\nruncmd:\n- reboot\n\u{85}x: 1 # \\"

        let lines = try #require(try text(FirstBoot(hostName: hostile, keys: [hostile]), "user-data")).split(separator: "\n")
        let document = try JSONSerialization.jsonObject(with: Data(lines.dropFirst().joined(separator: "\n").utf8)) as? [String: [String]]

        #expect(document == ["ssh_authorized_keys": [hostile]])
        #expect(lines.count == 6 && lines.first == "#cloud-config")
    }

    @Test(
        "addresses are checked",
        arguments: [
            (FirstBoot(hostName: "a", address: "10.0.0.7"), "The guest's address 10.0.0.7 is invalid."),
            (FirstBoot(hostName: "a", address: "10.0.0.7/33"), "The guest's address 10.0.0.7/33 is invalid."),
            (FirstBoot(hostName: "a", address: "10.0.0.7/24", gateway: "fe80::1"), "The gateway fe80::1 does not have"),
            (FirstBoot(hostName: "a", nameServers: ["10.0.0"]), "The DNS server address 10.0.0 is invalid."),
        ])
    func checksAddresses(settings: FirstBoot, message: String) {
        let error = #expect(throws: VolumeError.self) { _ = try FirstBootDocuments(settings, instance: "") }

        #expect(error?.message.hasPrefix(message) == true, "\(error?.message ?? "")")
    }

    @Test("the ISO file has the label cidata, and the files under the names that cloud-init expects")
    func makesImage() async throws {
        let workshop = try Workshop()
        let settings = FirstBoot(hostName: "web02", address: "2001:db8::7/64", gateway: "2001:db8::1")

        try await DiskImageTool().writeFirstBoot(settings, to: workshop.path("seed.iso"))

        // The primary volume descriptor (ECMA-119 §8.4) is in sector 16, and the label at its byte 40.
        let image = try workshop.read("seed.iso")
        #expect(image[0x8028..<0x8048].elementsEqual("cidata".utf8 + [UInt8](repeating: 32, count: 26)))
        try workshop.run("xorriso", "-osirrox", "on", "-indev", "seed.iso", "-extract", "/", "files")
        let names = try FileManager.default.contentsOfDirectory(atPath: workshop.path("files")).sorted()
        #expect(names == ["meta-data", "network-config", "user-data"])
        #expect(try workshop.read("files/network-config") == Array(try #require(try text(settings, "network-config")).utf8))
        #expect(String(decoding: try workshop.read("files/meta-data"), as: UTF8.self).contains("\"local-hostname\" : \"web02\""))
    }
}
