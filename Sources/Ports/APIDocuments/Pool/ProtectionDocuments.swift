import PoolModel

package enum ProtectionAPI {
    package static var fenceServer: Endpoint<FenceServerRequest, ServerDocument> {
        Endpoint(
            .post, "/v1/servers/{name}/fence", for: .manager, "Orders a server to give up its protected virtual machines.",
            """
            For managers. The machines end as in a power cut, and start on other servers. That is safe also if the server still runs: \
            the pool waits until the server has confirmed the order, or until its lease has ended. Then the server has the status \
            `fenced`. It may reboot, which also ends its unprotected machines. The answer does not wait for any of this. Refused if the \
            server has no protected machines, or if `session` is no longer its last session.
            """,
            problems: [.notFound, .conflict])
    }
}

extension ValueForm {
    static let protectionWish = ValueForm.words(ProtectionWish.allCases.map(\.rawValue))
    static let fenceCause = ValueForm.words(FenceCause.allCases.map(\.rawValue))
    static let leaseSeconds = ValueForm.whole(LeaseProfile.range.lowerBound / 1_000...LeaseProfile.range.upperBound / 1_000)
}

package struct FenceServerRequest: APIObject {
    package var session: UInt64

    package static let schema = SchemaNotes(
        "FenceServer", "Orders a server to give up its protected virtual machines.",
        [Field("session", .positive, "The number of the server's last session, as its document shows it.")])

    package init(session: UInt64) { self.session = session }
}

package struct MachineProtectionDocument: APIObject {
    package var setting: String
    package var status: String
    package var keepsLease: Bool?
    package var reason: String?
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "MachineProtection", "Whether the pool starts a virtual machine on another server when its server fails.",
        [
            Field("setting", .protectionWish, "The operator's choice. With `auto`, the machine is protected if the conditions are met."),
            Field(
                "status", .words(["protected", "pending", "unprotected", "not-running"]),
                "The protection now. It is `pending` until the machine's server has confirmed it."),
            Field(
                "keepsLease",
                """
                True if the machine is `unprotected` only because its disks or a second server are missing; absent otherwise. Fencing \
                still ends the machine, and it starts again when a server can take it.
                """),
            Field(
                "reason",
                """
                The reason why the machine is not protected, or would not be after a start. Only in the answer about a single machine, and \
                absent if there is none.
                """),
            Field("remedy", "The advice that follows `reason`. Absent if there is none."),
        ])

    package init(setting: String, status: String) {
        self.setting = setting
        self.status = status
    }
}

package struct ServerLeaseDocument: APIObject {
    package var holder: String
    package var protectedMachines: Int
    package var renewal: String?
    package var order: String?
    package var fenced: String?
    package var reason: String?
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "ServerLease", "The lease under which a server runs its protected virtual machines.",
        [
            Field("holder", .words(HolderState.allCases.reversed().map(\.rawValue)), "The last report about the server's lease holder."),
            Field("protectedMachines", "The number of protected virtual machines on the server."),
            Field(
                "renewal", .words(LeaseRenewal.allCases.map(\.rawValue)),
                "The ways in which the server renews its lease, as the master sees it. Absent if the master has not reported them."),
            Field("order", .fenceCause, "The reason why the server must give up its protected machines. Absent without such an order."),
            Field("fenced", .fenceCause, "The reason why the server was fenced. Absent after the server has returned."),
            Field("reason", "The reason why the server cannot protect further machines. Absent if it can."),
            Field("remedy", "The advice that follows `reason`. Absent if there is none."),
        ])

    package init(holder: String, protectedMachines: Int) {
        self.holder = holder
        self.protectedMachines = protectedMachines
    }
}

package struct AvailabilityDocument: APIObject {
    package var status: String
    package var protectedMachines: Int
    package var unprotectedMachines: Int
    package var reason: String?
    package var remedy: RemedyDocument?

    package static let schema = SchemaNotes(
        "HighAvailability", "Whether the pool starts the virtual machines of a failed server on other servers.",
        [
            Field("status", .words(["on", "off", "unavailable"]), "`unavailable` if it is switched on, but a condition is not met."),
            Field("protectedMachines", "The number of virtual machines that are on a server and protected."),
            Field("unprotectedMachines", "The number of virtual machines that are on a server and not protected."),
            Field("reason", "The reason why the pool protects no machine. Absent if the status is `on`."),
            Field("remedy", "The advice that follows `reason`. Absent if there is none."),
        ])

    package init(status: String, protectedMachines: Int, unprotectedMachines: Int) {
        self.status = status
        self.protectedMachines = protectedMachines
        self.unprotectedMachines = unprotectedMachines
    }
}

package struct AvailabilitySettingsDocument: APIObject {
    package var isEnabled: Bool
    package var leaseSeconds: Int
    package var slots: String
    package var slotsPath: String?

    package static let schema = SchemaNotes(
        "HighAvailabilitySettings", "The settings for high availability.",
        [
            Field("isEnabled", "Whether the pool protects virtual machines where the conditions are met."),
            Field("leaseSeconds", .leaseSeconds, "The length of a lease. Machines start elsewhere about 5 seconds after its end."),
            Field("slots", "The choice of the place where servers renew their leases: `auto`, `none`, a repository, or a device."),
            Field("slotsPath", "The file or the device that has the slots now. Absent if there is none."),
        ])

    package init(isEnabled: Bool, leaseSeconds: Int, slots: String, slotsPath: String?) {
        self.isEnabled = isEnabled
        self.leaseSeconds = leaseSeconds
        self.slots = slots
        self.slotsPath = slotsPath
    }
}

package struct ChangeAvailabilityRequest: APIObject {
    package var isEnabled: Bool?
    package var leaseSeconds: Int?
    package var slots: String?

    package static let schema = SchemaNotes(
        "ChangeHighAvailability",
        """
        A change of the settings for high availability. Absent values stay unchanged. After a change of the lease or the slots, machines \
        are unprotected until their servers have confirmed it.
        """,
        [
            Field("isEnabled", "Whether the pool protects virtual machines where the conditions are met."),
            Field("leaseSeconds", .leaseSeconds, "The length of a lease. The profiles are 3 (fast), 10 (normal) and 45 (patient)."),
            Field(
                "slots", .printable,
                """
                The place where servers renew their leases: `auto`, the name of a shared folder repository, or the path of a disk of the \
                SAN that has no other use. With `none`, only the master renews leases.
                """),
        ])

    package init(isEnabled: Bool? = nil, leaseSeconds: Int? = nil, slots: String? = nil) {
        self.isEnabled = isEnabled
        self.leaseSeconds = leaseSeconds
        self.slots = slots
    }
}
