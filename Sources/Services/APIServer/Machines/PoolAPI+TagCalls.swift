import AgentCore
import AgentPorts
import APIDocuments
import NIOConcurrencyHelpers
import NIOCore
import OpenSSLTransport
import PoolModel
import PoolStateMachine

/// The answer to a request for a tag.
enum TagAnswer: Sendable {
    /// The whole answer, as HTTP sends it.
    case text(ByteBuffer)
    /// The answer to a write with an unusual outcome.
    case reply(APIReply)
    /// The request has changed nothing, and must be answered in a task.
    case unusual
}

extension PoolAPI {
    /// Answers a request for a tag without a task, on the agent's event loop.
    ///
    /// This way has only the usual case. If a request is unusual or would be refused, the function returns false, and nothing has happened
    /// yet. `reply(to:)` then answers. An unusual outcome of a write continues in a task.
    ///
    /// - Parameters:
    ///   - runner: runs tasks on the same loop.
    ///   - done: called once, on the loop.
    func answer(
        _ call: TagCall, body: ByteBuffer?, through direct: PoolAccess.Direct, _ runner: RequestRunner, _ allocator: ByteBufferAllocator,
        _ done: @escaping @Sendable (TagAnswer) -> Void
    ) -> Bool {
        let start = clock.now()
        do throws(APIRefusal) {
            let login = try direct.login(showing: call.fields.credential, at: start.wall)
            let reader = login.reader
            guard reader.caller.role != .monitor else { return false }
            guard case .show(let consistency) = call.work else {
                guard let write = TagWrite(call, body, reader) else { return false }
                try admit(reader.caller)
                carryOut(write, through: direct, runner, allocator, since: start, done)
                return true
            }
            try admit(reader.caller)
            metrics.began()
            direct.tag(call.key, of: call.machine, consistency, for: login) { [self] found in
                guard let found else {
                    metrics.handedOn()
                    gates.giveBack(reader.caller.payer)
                    return done(.unusual)
                }
                let document = TagDocument(key: call.key.text, value: found.value)
                let age = Self.headers(ofAge: found.age, consistency)
                done(.text(text(of: document, version: found.version, found.answer, age, "showTag", start, allocator)))
            }
            return true
        } catch {
            return false
        }
    }

    private func carryOut(
        _ write: TagWrite, through direct: PoolAccess.Direct, _ runner: RequestRunner, _ allocator: ByteBufferAllocator,
        since start: AgentTime, _ done: @escaping @Sendable (TagAnswer) -> Void
    ) {
        metrics.began()
        direct.write(write.command, by: write.reader.caller.principal, reason: write.reason, idempotency: write.idempotency) {
            [self] written in
            if case .outcome(.done, _) = written.answer, leavesOutRecord(of: write.command, by: write.reader.caller.principal),
                let found = direct.machine(write.call.machine, seenBy: write.reader.sight)
            {
                let version = write.document == nil ? nil : found.version
                return done(.text(text(of: write.document, version: version, found.answer, [], write.operation, start, allocator)))
            }
            runner.run { [self] in
                var reply = await reply(to: write, written)
                reply.isCallerKnown = true
                done(.reply(metrics.ended(write.operation, with: reply, after: clock.now().monotonic - start.monotonic)))
            }
        }
    }

    private func text(
        of document: TagDocument?, version: LogIndex?, _ answer: AnswerReflection, _ age: [APIReply.Header], _ operation: String,
        _ start: AgentTime, _ allocator: ByteBufferAllocator
    ) -> ByteBuffer {
        let now = clock.now()
        let bytes = document?.json ?? Array("{}".utf8)
        let written = writer.withLockedValue { $0.text(of: bytes, version: version, answer, age: age, at: now.wall, allocator) }
        metrics.ended(operation, bytes: written.bodyBytes, after: now.monotonic - start.monotonic)
        return written.text
    }

    /// Answers a write with an unusual outcome.
    private func reply(to write: TagWrite, _ written: GatewayWrite) async -> APIReply {
        let commits = CommitRecord()
        do throws(APIRefusal) {
            let request = try write.call.fields.request(write.call.method, write.call.target, in: table).request
            let started = StartedWrite(
                command: write.command, principal: write.reader.caller.principal, request: request, sight: write.reader.sight)
            let end = try await conclude(started, written)
            commits.noteCommit()
            guard let document = write.document else {
                return try await answer(after: end, for: request) { _, _ throws(APIRefusal) in DoneDocument() }
            }
            return try await answer(after: end, for: request) { _, _ throws(APIRefusal) in document }
        } catch {
            return APIReply(commits.corrected(error))
        }
    }
}

/// A write of a tag, with everything that its answer needs.
private struct TagWrite: Sendable {
    let call: TagCall
    let reader: PoolAccess.Reader
    let command: PoolCommand
    /// The document of the answer; nil after a deletion.
    let document: TagDocument?
    let reason: String
    let idempotency: IdempotencyKey?

    var operation: String { document == nil ? "deleteTag" : "putTag" }

    /// Returns nil if the request is unusual or would be refused.
    init?(_ call: TagCall, _ body: ByteBuffer?, _ reader: PoolAccess.Reader) {
        guard let change = call.fields.change else { return nil }
        switch (call.work, body) {
        case (.put, let body?):
            let text = body.withUnsafeReadableBytes { RequestDocumentReading.plainText($0.assumingMemoryBound(to: UInt8.self)) }
            guard let value = text, value.utf8.count <= APILimits.tagValueBytes else { return nil }
            command = .machine(.named(call.machine), .putTag(call.key, value))
            document = TagDocument(key: call.key.text, value: value)
        case (.delete, nil):
            command = .machine(.named(call.machine), .deleteTag(call.key))
            document = nil
        default: return nil
        }
        self.call = call
        self.reader = reader
        reason = change.reason
        idempotency = change.idempotencyKey.map { key in
            PoolAPI.idempotencyKey(key, call.method, call.target, body: body.map { Array($0.readableBytesView) } ?? [])
        }
    }
}
