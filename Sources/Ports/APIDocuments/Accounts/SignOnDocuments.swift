package struct DeviceLoginDocument: APIObject {
    package var deviceCode: String
    package var userCode: String
    package var address: String
    package var completeAddress: String?
    package var intervalSeconds: Int64
    package var lifetimeSeconds: Int64

    package static let schema = SchemaNotes(
        "DeviceLogin", "A login that a person confirms at the identity provider, in a browser on any computer.",
        [
            Field("deviceCode", "The secret with which the client asks for the result."),
            Field("userCode", "The short code that the person types at the provider."),
            Field("address", "The provider's page for the code."),
            Field("completeAddress", "The same page with the code in it; absent if the provider has none."),
            Field("intervalSeconds", "The pause between two questions for the result."),
            Field("lifetimeSeconds", "The time that the person has."),
        ])

    package init(
        deviceCode: String, userCode: String, address: String, completeAddress: String?, intervalSeconds: Int64, lifetimeSeconds: Int64
    ) {
        self.deviceCode = deviceCode
        self.userCode = userCode
        self.address = address
        self.completeAddress = completeAddress
        self.intervalSeconds = intervalSeconds
        self.lifetimeSeconds = lifetimeSeconds
    }
}

package struct DeviceResultRequest: APIObject {
    package var deviceCode: String

    package static let schema = SchemaNotes(
        "DeviceCode", "A request for the result of a login.",
        [
            Field("deviceCode", "The secret of the login.")
        ])

    package init(deviceCode: String) { self.deviceCode = deviceCode }
}

package struct DeviceResultDocument: APIObject {
    package var session: LoginDocument?
    package var slowDown: Bool

    package static let schema = SchemaNotes(
        "DeviceResult", "The result of a login.",
        [
            Field(
                "session", "The session. Absent until the person has confirmed the login. Only this answer has the token of the session."),
            Field("slowDown", "Whether the client asks too often. It must then wait five seconds longer between two questions."),
        ])

    package init(session: LoginDocument? = nil, slowDown: Bool = false) {
        self.session = session
        self.slowDown = slowDown
    }
}
