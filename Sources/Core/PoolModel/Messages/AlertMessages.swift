// The messages of alerts, of their settings and of their delivery.
extension Message {
    package static let alertAddressInvalid = Message(code: "alert-address-invalid")
    package static let alertIsOver = Message(code: "alert-is-over")
    package static let alertLoginIncomplete = Message(code: "alert-login-incomplete")
    package static let alertLoginInvalid = Message(code: "alert-login-invalid")
    package static let alertMailServerInvalid = Message(code: "alert-mail-server-invalid")
    package static let alertProxyInvalid = Message(code: "alert-proxy-invalid")
    package static let alertSettingsChanged = Message(code: "alert-settings-changed")
    package static let alertTooManyRecipients = Message(code: "alert-too-many-recipients")
    package static let alertWebhookInvalid = Message(code: "alert-webhook-invalid")
}
