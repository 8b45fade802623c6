import ServerEnvironment

/// Switches off the service `xendomains`, which would start virtual machines without the pool.
package struct XendomainsSwitch: Sendable {
    private let service: XendomainsService
    private let systemctl: Systemctl

    package init() { self.init(service: XendomainsService(), program: Systemctl.standardPath) }

    init(service: XendomainsService, program: String) {
        self.service = service
        systemctl = Systemctl(program: program)
    }

    /// Masks the service permanently. Running domains are not affected.
    ///
    /// - Returns: a line for the operator; nil if the service was already off.
    package func switchOff() throws(SetupError) -> String? {
        guard service.isOn else { return nil }
        if let reason = systemctl.run(XendomainsService.switchOffArguments) {
            throw .invalid(
                cause: "This server is now a member of the pool, but the xendomains service could not be disabled, because \(reason).",
                remedy: "Run `\(XendomainsService.switchOffCommand)`, then `systemctl enable --now \(AgentUnit.name)`.")
        }
        return """
            The service xendomains was switched off (\(XendomainsService.switchOffCommand)), \
            so that only the pool starts virtual machines on this server.
            """
    }
}
