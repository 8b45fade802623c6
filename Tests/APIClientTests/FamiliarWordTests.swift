import APIClient
import Testing

@Suite("Command names of other tools")
struct FamiliarWordTests {
    @Test("a word is mapped to an existing command, or to none")
    func meanings() {
        #expect(FamiliarWord.meaning(of: "remove", among: ["ls", "delete"]) == "delete")
        #expect(FamiliarWord.meaning(of: "revoke", among: ["ls", "delete"]) == "delete")
        #expect(FamiliarWord.meaning(of: "destroy", among: ["start", "stop"]) == "stop --force")
        #expect(FamiliarWord.meaning(of: "destroy", among: ["start"]) == nil)
        #expect(FamiliarWord.meaning(of: "wibble", among: ["start"]) == nil)
    }

    @Test("options in front of a command are moved behind it, with their values")
    func movesOptions() {
        func line(_ text: String, at position: Int = 0) -> String? {
            MisplacedOption.corrected(text.split(separator: " ").map(String.init), at: position)
        }

        #expect(line("--pool a.json vm ls") == "ovm vm ls --pool a.json")
        #expect(line("vm --pool=a.json -o json ls", at: 1) == "ovm vm ls --pool=a.json -o json")
        #expect(line("--no-headers vm ls") == "ovm vm ls --no-headers")
        #expect(line("--pool a.json") == nil && line("--help vm") == nil)
    }
}
