import PoolModel
import Testing

@testable import WireFormat

@Suite("The recipe of an export on the wire")
struct ExportRoundTripTests {
    @Test("a recipe keeps whether it reads the machine's own disk", arguments: [true, false])
    func keepsSource(readsOriginal: Bool) throws {
        let size = MachineSize(memory: Mebibytes(64), virtualCPUs: 1)
        let hardware = ExportedHardware(name: try #require(VirtualMachineName("web")), size: size, addresses: [], isUEFI: false)
        var recipe = ExportRecipe(.qcow2, disks: [ExportedDisk(device: "xvda", volume: VolumeID(1))], hardware: hardware)
        recipe.readsOriginal = readsOriginal

        #expect(try WireExportRecipe(recipe).model() == recipe)
    }
}
