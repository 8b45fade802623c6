package import AgentPorts

/// The state of one boot of the guest. A migration keeps it.
package struct GuestStatus: Hashable, Sendable {
    /// Names this boot. A restart changes it.
    package let boot: String
    /// The release of Linux.
    package let kernel: String
    /// The number of the last block that the disk has acknowledged, with a flush. It is 0 until this boot has begun to write.
    package let acknowledged: Int
    /// The writes that ended with an error.
    package let failedWrites: Int
    /// The longest time in which the guest stood or waited for a block, since `resetPause` or `startWriting`, in steps of 10 ms. Across a
    /// migration it includes the difference of the two servers' clocks.
    package let longestPause: Duration

    init(_ answer: GuestAnswer) throws(GuestFailure) {
        boot = try answer.text("boot")
        kernel = try answer.text("kernel")
        acknowledged = try answer.number("acknowledged")
        failedWrites = try answer.number("failures")
        longestPause = .milliseconds(try answer.number("pause"))
    }
}

/// The numbered blocks, as the guest has just read them from its disk.
package struct BlockCheck: Hashable, Sendable {
    package enum Fault: String, Hashable, Sendable {
        /// The disk lacks the block, or shows its former content.
        case lost
        /// The block has other bytes than a guest has written there.
        case damaged
        /// Two boots have written at the same time, or a write of a former boot came late.
        case secondWriter
    }

    /// The blocks 1 to this number are right. A fault is in the next one.
    package let soundBlocks: Int
    package let fault: Fault?
    package let status: GuestStatus

    init(_ answer: GuestAnswer, expecting expected: Int) throws(GuestFailure) {
        status = try GuestStatus(answer)
        soundBlocks = try answer.number("sound")
        let word: String = try answer.text("fault")
        let writer: String = try answer.text("writer")
        if word != "none" {
            guard let found = Fault(rawValue: word) else { throw .unreadable }
            fault = found
        } else if soundBlocks < max(expected, status.acknowledged) {
            fault = .lost
        } else {
            // A boot that has added a block must be the last writer.
            fault = try answer.number("added") > 0 && writer != status.boot ? .secondWriter : nil
        }
    }
}

/// The time of a write of 4 KiB and its flush, as the guest's kernel has measured it.
package struct WriteLatency: Hashable, Sendable {
    package let mean: Duration
    /// In steps of 1 ms.
    package let longest: Duration
}

/// The frames that came back from another guest.
package enum GuestReach: String, Hashable, Sendable {
    case nothing
    /// Small frames came back, and those of the full MTU did not.
    case smallFrames
    case allFrames
}

/// The reason why a question to the guest has no result.
package enum GuestFailure: Error, Hashable, Sendable {
    /// The guest did not answer in time. It has not booted, is paused, or waits for its disk. The value is the console's last failure.
    case silent(ConsoleFailure?)
    case noDisk
    /// A read or a write ended with an error, or the disk is too small.
    case diskError
    /// The guest writes nothing, because its disk has a fault or foreign data. `check` names the block.
    case unsoundDisk
    /// The guest has no interface with the MAC address.
    case noInterface
    /// The guest and the agent do not understand each other.
    case unreadable

    private static let refusals: [GuestFailure] = [.noDisk, .diskError, .unsoundDisk, .noInterface]

    init(word: String) { self = Self.refusals.first { $0.word == word } ?? .unreadable }

    /// The name in the guest's answer.
    package var word: String {
        switch self {
        case .silent, .unreadable: "unreadable"
        case .noDisk: "noDisk"
        case .diskError: "diskError"
        case .unsoundDisk: "unsoundDisk"
        case .noInterface: "noInterface"
        }
    }
}
