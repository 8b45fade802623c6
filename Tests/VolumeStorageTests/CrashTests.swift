import Foundation
import Glibc
import PoolModel
import Testing

@testable import VolumeStorage

/// An agent can be killed between any two steps of a task. The next attempt finds the files as they were.
@Suite("Crashes of the agent")
struct CrashTests {
    /// The steps that give a volume its name. The agent was killed after the last one of them.
    enum Step: CaseIterable {
        case draftBegun, draftComplete, volumeNamed, noteNamed, draftNameDeleted
    }

    private let file = "disks/web.img"

    /// Leaves the files that an agent leaves if it is killed in the first attempt.
    private func leaveFiles(of scene: Scene, after step: Step) throws {
        let engine = scene.storage.engine(for: scene.place)
        #expect(try engine.begin(scene.volume(file), as: attempt(5)) == nil)
        let draft = try engine.makeDraft(file, as: attempt(5), bytes: 1 << 20, sharing: nil)
        if step == .draftBegun { return }
        try draft.file.write(Array("first".utf8))
        let (stop, done) = (StopSign(), StopSign())
        stop.set()
        // This ends before the volume gets its name, as a kill would at that point.
        #expect(throws: StorageStop.cancelled) {
            try engine.publish(scene.volume(file), as: attempt(5), size: Mebibytes(1), digest: nil, stop)
        }
        if step == .draftComplete { return }
        if step == .draftNameDeleted {
            _ = try engine.publish(scene.volume(file), as: attempt(5), size: Mebibytes(1), digest: nil, done)
            return
        }
        #expect(link(scene.path("disks/.web.img-5-1.draft"), scene.path(file)) == 0)
        if step == .noteNamed { #expect(rename(scene.path("disks/.web.img-5-1.note"), scene.path("disks/.web.img.json")) == 0) }
    }

    @Test("the next attempt finishes the work, and leaves no other file", arguments: Step.allCases)
    func finishesWork(step: Step) async throws {
        let scene = try await Scene()
        try leaveFiles(of: scene, after: step)
        let isNamed = step != .draftBegun && step != .draftComplete
        #expect(exists(scene.path(file)) == isNamed)

        let result = await scene.perform(.create(scene.volume(file), size: Mebibytes(1)), attempt(5, 2))

        #expect(result == .done(StorageFindings(size: Mebibytes(1))))
        #expect(scene.names() == [".web.img.json", "web.img"])
        // A named volume is complete, so its content is not made again.
        #expect(read(scene.path(file))?.hasPrefix("first") == isNamed)
    }

    @Test("a cancelled task leaves no draft, whatever an earlier attempt has left", arguments: [Step.draftBegun, .draftComplete])
    func cancelsWork(step: Step) async throws {
        let scene = try await Scene()
        try leaveFiles(of: scene, after: step)

        let task = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return await scene.perform(.create(scene.volume(file), size: Mebibytes(1)), attempt(5, 2))
        }

        #expect(await task.value == .cancelled)
        #expect(scene.names() == [])
    }

    @Test("an attempt that is late leaves the work of the next one alone")
    func ignoresLateAttempt() async throws {
        let scene = try await Scene()
        let engine = scene.storage.engine(for: scene.place)
        _ = try engine.begin(scene.volume(file), as: attempt(5, 2))
        _ = try engine.makeDraft(file, as: attempt(5, 2), bytes: 1, sharing: nil)

        #expect(await scene.perform(.create(scene.volume(file), size: Mebibytes(1)), attempt(5, 1)) == .cancelled)

        #expect(scene.names() == [".web.img-5-2.draft"])
    }

    @Test("if two attempts finish at the same time, both report the volume of the first one")
    func agreesOnVolume() async throws {
        let scene = try await Scene()
        let engine = scene.storage.engine(for: scene.place)
        for number in 1...2 {
            // The second attempt begins before the first one has a draft.
            let draft = try engine.makeDraft(file, as: attempt(5, number), bytes: 1 << 20, sharing: nil)
            try draft.file.write(Array("number \(number)".utf8))
        }

        for number in [2, 1] {
            let findings = try engine.publish(scene.volume(file), as: attempt(5, number), size: Mebibytes(1), digest: nil, StopSign())
            #expect(findings == StorageFindings(size: Mebibytes(1)))
        }

        #expect(read(scene.path(file))?.hasPrefix("number 2") == true)
        #expect(scene.names() == [".web.img.json", "web.img"])
    }

    @Test("a delete that was killed after its first step is finished")
    func finishesDelete() async throws {
        let scene = try await Scene()
        await scene.perform(.create(scene.volume(file), size: Mebibytes(1)), attempt(5))
        #expect(rename(scene.path(file), scene.path(".bin/7-1-web")) == 0)

        #expect(await scene.perform(.delete(scene.volume(file)), attempt(6, 2)) == .done(StorageFindings()))

        #expect(scene.names() == [])
    }

    @Test("only names of drafts are read as such")
    func readsDraftNames() {
        let name = DraftName("web-01.img", attempt(5, 2), .received)

        #expect(name.text == ".web-01.img-5-2.received")
        #expect(DraftName(name.text) == name)
        for text in [
            ".web.img.json", "web.img-5-2.draft", ".web.img-5-2.other", ".web.img-05-2.draft", ".web.img-5.draft", ".", ".draft", "",
        ] {
            #expect(DraftName(text) == nil, "\(text)")
        }
    }
}
