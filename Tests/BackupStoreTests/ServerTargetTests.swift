import AgentPorts
import Foundation
import PoolModel
import SystemBasics
import Testing

@testable import BackupStore

/// A server on loopback. It ends with this object.
private final class Server {
    /// The folder that Tests/System/Backup/install-servers.sh has filled.
    static let programs = ProcessInfo.processInfo.environment["OVM_BACKUP_SERVERS"] ?? ""

    let port: Int
    let process: pid_t

    /// - Parameter commands: they end with `exec`, and find their port in `$PORT`.
    init(_ scene: Scene, _ commands: String) async throws {
        port = try #require(
            Int(try scene.shell("python3 -c 'import socket; print(socket.create_server((\"127.0.0.1\", 0)).getsockname()[1])'")))
        let arguments = ["-c", "cd \(scene.folder); PORT=\(port); \(commands)"]
        process = try ProgramStart(path: "/bin/bash", arguments: arguments, streams: .log("\(scene.folder)/log"), group: .session).start()
            .get()
        try await eventually { [port] in (try? scene.shell(": </dev/tcp/127.0.0.1/\(port)")) != nil }
    }

    deinit {
        kill(-process, SIGKILL)
        waitpid(process, nil, 0)
    }
}

@Suite("Backups on servers", .serialized, .enabled(if: !Server.programs.isEmpty, "SFTP and S3 need `make test-all SUITES=backup-targets`."))
struct ServerTargetTests {
    @Test("SFTP works with the right keys only, heals I/O errors, and reports a full and a dead server")
    func usesSFTP() async throws {
        let scene = try Scene()
        try scene.shell("for key in host user other; do ssh-keygen -q -t ed25519 -N '' -f $key; done; mkdir small")
        try scene.shell("mount -t tmpfs -o size=3m small small && cp -r target small")
        defer { _ = try? scene.shell("umount -l small target") }
        try scene.mountBtrfs()
        // sshd needs a user and a folder that only its package would make.
        let server = try await Server(
            scene,
            """
            (grep -v ^sshd: /etc/passwd; echo sshd:x:65534:65534::/:/bin/false) > passwd
            exec unshare --mount sh -c "mount --bind passwd /etc/passwd; mount -t tmpfs run /run; mkdir /run/sshd
            exec \(Server.programs)/usr/sbin/sshd -De -f /dev/null -h $PWD/host -o ListenAddress=127.0.0.1:$PORT -o StrictModes=no \
              -o AuthorizedKeysFile=$PWD/user.pub -o 'Subsystem=sftp /usr/lib/openssh/sftp-server'"
            """)
        var target = BackupAccess(address: "sftp://root@127.0.0.1:\(server.port)\(scene.folder)/new/pool", key: Scene.key)
        target.privateKey = try scene.shell("sed 's/$/\\r/' user")
        #expect(await fault { try await scene.list(target) } == .invalid)
        target.hostKeys = try await scene.store.hostKeys(of: target.address)
        #expect(target.hostKeys == [try scene.shell("cut -d ' ' -f 1,2 host.pub")])
        try await scene.expectOneCreation(at: target)
        #expect(try scene.shell("stat -c %a new/pool/config new/pool/keys/*") == "600\n600")
        for pool in [Scene.machine, UniqueIdentifier(high: 3, low: 4)] {
            #expect(try await scene.store.claim(target, for: pool, takesOver: true) == pool)
        }

        target.address = "sftp://root@127.0.0.1:\(server.port)\(scene.repository)"
        try await scene.expectHealingOfRot(at: target)

        target.address = "sftp://root@127.0.0.1:\(server.port)\(scene.folder)/small/target"
        let backup = try await scene.backUpOnePiece(to: target)
        try await scene.expectRestore(backup, from: target)
        #expect(await fault { try await scene.backUpOnePiece(to: target, bytes: 2 << 20) } == .targetFull)
        #expect(try await scene.list(target) == [backup.id])

        var impostor = target
        var stranger = target
        var dead = target
        impostor.hostKeys = [try scene.shell("cat other.pub")]
        stranger.privateKey = try scene.shell("cat other")
        dead.address = "sftp://root@127.0.0.1:1/a"
        #expect(await fault { try await scene.store.open(impostor, mayCreate: true) } == .untrusted)
        #expect(await fault { try await scene.store.open(stranger, mayCreate: true) } == .denied)
        #expect(await fault { try await scene.store.open(dead, mayCreate: true) } == .unreachable)
        #expect(await fault { try await scene.store.hostKeys(of: dead.address) } == .unreachable)
        kill(server.process, SIGSTOP)
        let impatient = try Scene { $0.answerLimit = .seconds(3) }
        #expect(await fault { try await impatient.list(target) } == .unreachable)
        try await eventually { impatient.processes == [] }
        #expect(try scene.shell("grep -rl 'PRIVATE KEY' store; true") == "")
    }

    @Test("root on all servers cannot destroy the backups in a bucket with object lock, and the manual gets them back")
    func survivesRansomware() async throws {
        let scene = try Scene()
        try scene.shell(
            """
            mkdir certs; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=s3 -days 2 \
              -addext subjectAltName=IP:127.0.0.1 -keyout certs/private.key -out certs/public.crt
            """)
        let server = try await Server(
            scene,
            """
            export MINIO_ROOT_USER=pool-access MINIO_ROOT_PASSWORD='pool"secret' MINIO_BROWSER=off MINIO_UPDATE=off HOME=$PWD
            exec \(Server.programs)/conda/bin/minio server --address 127.0.0.1:$PORT --certs-dir certs objects
            """)
        let address = "https://127.0.0.1:\(server.port)"
        // These credentials may do everything, which is more than the manual gives to a pool.
        let tools = """
            export PATH=$PATH:\(Server.programs)/conda/bin AWS_ACCESS_KEY_ID=pool-access AWS_SECRET_ACCESS_KEY='pool"secret' \
              RCLONE_S3_PROVIDER=Other RCLONE_S3_ENDPOINT=\(address) RCLONE_S3_ENV_AUTH=true RCLONE_CA_CERT=$PWD/certs/public.crt
            s3() {
              curl -sS --cacert certs/public.crt --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -X $1 \
                "\(address)/$2" ${3:+--data-binary "$3"} -H "x-amz-content-sha256: $(printf %s "$3" | sha256sum | cut -c-64)" \
                -H "Content-MD5: $(printf %s "$3" | openssl md5 -binary | base64)" "${@:4}"
            }
            retain() {
              s3 PUT vault?object-lock= "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention>\
            <Mode>COMPLIANCE</Mode><Days>$1</Days></DefaultRetention></Rule></ObjectLockConfiguration>" -f
            }

            """
        try await eventually { (try? scene.shell(tools + "s3 PUT vault '' -f -H x-amz-bucket-object-lock-enabled:true")) != nil }
        // The further objects fill more than one page of a list.
        try scene.shell(
            tools + "retain 1 && rclone copy target :s3:vault/pool && s3 PUT 'vault/many/keys/[1000-2004]' x -f && s3 PUT plain '' -f")
        var target = BackupAccess(address: "s3:\(address)/vault/pool", key: Scene.key)
        (target.accessKeyID, target.secretAccessKey) = ("pool-access", "pool\"secret")
        #expect(await fault { try await scene.store.open(target, mayCreate: true) } == .untrusted)
        target.authority = try scene.shell("cat certs/public.crt")
        var stranger = target
        var plain = target
        var many = target
        stranger.secretAccessKey = "wrong secret"
        plain.address = "s3:\(address)/plain"
        many.address = "s3:\(address)/vault/many"
        #expect(await fault { try await scene.store.open(stranger, mayCreate: true) } == .denied)
        #expect(await fault { try await scene.store.open(plain, mayCreate: false) } == .noRepository)
        #expect(try await scene.store.open(plain, mayCreate: true).objectLock == nil)
        #expect(try await scene.store.extendLocks(plain) == nil)
        for place in ["absent/pool", "vault/second"] {
            var new = target
            new.address = "s3:\(address)/\(place)"
            try await scene.expectOneCreation(at: new)
        }
        #expect(try await scene.store.open(target, mayCreate: false).objectLock == ObjectLock(days: 1, isStrict: true))
        for pool in [Scene.machine, UniqueIdentifier(high: 3, low: 4)] {
            #expect(try await scene.store.claim(target, for: pool, takesOver: true) == pool)
        }
        let old = try await scene.backUpOnePiece(to: target)
        let backup = try await scene.backUpOnePiece(to: target)
        try await scene.store.forget([old.id], in: target)
        try await scene.store.prune(target)
        try await scene.expectRestore(backup, from: target)

        try scene.shell(tools + "retain 30")
        for one in [target, many] { #expect(try await scene.store.extendLocks(one) == ObjectLock(days: 30, isStrict: true)) }
        // No restore needs the mark of the owner.
        try scene.shell(
            tools + """
                for key in $(rclone lsf -R --files-only --exclude /ovm-owner :s3:vault/pool | sed s,^,pool/,) many/keys/2004; do
                  until=$(s3 GET vault/$key?retention= | grep -o '20..-..-..T[^<]*')
                  [ $(date -d $until +%s) -gt $(date -d '29 days' +%s) ] || exit 1
                done; retain 2
                """)
        #expect(try await scene.store.extendLocks(target) == ObjectLock(days: 2, isStrict: true))

        let time = try scene.shell("date -u +%FT%T.%NZ")
        try await scene.store.forget([backup.id], in: target)
        try await scene.store.prune(target)
        try scene.shell(
            tools + """
                s3 PUT vault/pool/config encrypted
                s3 PUT vault?versioning= '<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>'
                s3 GET 'vault?prefix=pool&versions=' | grep -oP '<Key>\\K[^<]*|<VersionId>\\K[^<]*' | while read key && read version; do
                  s3 PUT "vault/$key?retention=&versionId=$version" \
                    "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>$(date -ud '1 second' +%FT%TZ)</RetainUntilDate></Retention>"
                  s3 DELETE "vault/$key?versionId=$version" '' -H x-amz-bypass-governance-retention:true
                done
                rclone delete :s3:vault/pool; s3 DELETE vault '' -H x-minio-force-delete:true
                """)
        #expect(await fault { try await scene.list(target) } == .noRepository)

        try scene.shell(tools + "set -e; TIME=\(time) FROM=vault/pool TO=rescued\n\(try Scene.manual("--s3-version-at"))")
        try await scene.expectRestore(backup, from: BackupAccess(address: "\(scene.folder)/rescued", key: Scene.key))
    }

    @Test("a server that refuses the time of a request gives the error of a wrong clock")
    func reportsWrongClock() async throws {
        let scene = try Scene()
        let server = try await Server(
            scene,
            """
            exec python3 -c '
            import http.server, sys
            class Skewed(http.server.BaseHTTPRequestHandler):
                def do_HEAD(self):
                    self.send_response(403)
                    self.end_headers()
                def do_GET(self):
                    self.do_HEAD()
                    self.wfile.write(b"<Error><Code>RequestTimeTooSkewed</Code></Error>")
            http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Skewed).serve_forever()' $PORT
            """)
        var target = BackupAccess(address: "s3:http://127.0.0.1:\(server.port)/vault", key: Scene.key)
        target.accessKeyID = "pool-access"
        target.secretAccessKey = "pool-secret"
        target.region = "us-east-1"

        #expect(await fault { try await scene.store.open(target, mayCreate: true) } == .wrongClock)
        withExtendedLifetime(server) {}
        target.address = "s3:http://127.0.0.1:1/vault"
        #expect(await fault { try await scene.store.open(target, mayCreate: true) } == .unreachable)
    }
}
