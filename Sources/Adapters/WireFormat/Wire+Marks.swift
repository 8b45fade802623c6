import PoolModel
import SwiftProtobuf

extension WireRepositoryMark {
    init(_ mark: RepositoryMark) {
        self.init()
        server = mark.server.number
        serial = mark.serial
        index = mark.index.number
        timeMilliseconds = mark.time.milliseconds
    }

    func model() throws(WireError) -> RepositoryMark {
        RepositoryMark(
            server: try WireField.server(server, "mark.server"), serial: serial, index: LogIndex(index),
            time: PoolTime(milliseconds: timeMilliseconds))
    }
}

extension WireMarkReport {
    init(_ report: MarkReport) {
        self.init()
        server = report.server.number
        session = report.session.number
        if let known = report.recorded { recorded = WireRepositoryMark(known) }
        switch report.finding {
        case .current: current = true
        case .old(let writtenAt): old = .with { wire in if let writtenAt { wire.writtenAtMilliseconds = writtenAt.milliseconds } }
        case .renewed(let mark): renewed = WireRepositoryMark(mark)
        }
    }

    func model() throws(WireError) -> MarkReport {
        let found: MarkReport.Finding
        switch finding {
        case .current: found = .current
        case .old(let wire): found = .old(writtenAt: wire.model.writtenAt)
        case .renewed(let wire): found = .renewed(try wire.model())
        case nil: throw .unknown("marked.finding")
        }
        return MarkReport(
            server: try WireField.server(server, "marked.server"), session: SessionNumber(session),
            recorded: hasRecorded ? try recorded.model() : nil, found)
    }
}

extension WireOldCopy {
    init(_ copy: OldCopy) {
        self.init()
        repository = WireUuid(copy.repository)
        if let time = copy.writtenAt { writtenAtMilliseconds = time.milliseconds }
        foundAtMilliseconds = copy.foundAt.milliseconds
        if let session = copy.acceptedIn { acceptedIn = session.number }
    }

    var model: OldCopy {
        var copy: OldCopy = OldCopy(
            repository: repository.model, writtenAt: hasWrittenAtMilliseconds ? PoolTime(milliseconds: writtenAtMilliseconds) : nil,
            foundAt: PoolTime(milliseconds: foundAtMilliseconds))
        copy.acceptedIn = hasAcceptedIn ? SessionNumber(acceptedIn) : nil
        return copy
    }
}
