import PoolModel

/// The words of alerts. The first sentence of an alert is the subject of its mail.
enum AlertWords {
    static let all: [Message: String] = [
        .alertAddressInvalid: "A mail address is not valid. => Write each address like ops@example.org, without a name and without spaces.",
        .alertIsOver: "Alert {alert} ({kind}) is over.",
        .alertLoginIncomplete: """
        A login needs a mail server, a user and a password. Another server or user needs the password again. => Give all three[: `ovm \
        alert set --mail-server URL --mail-user NAME --mail-password`]. To send without a login, remove the user[: `ovm alert unset \
        mail-user`].
        """,
        .alertLoginInvalid: """
        The user or the password for the mail server is not valid. => Use at most {limit} bytes for each, without control characters. The \
        user must not have a colon.
        """,
        .alertMailServerInvalid: """
        The mail server is not valid. => Write it like smtp://mail.example.org:587 or smtps://mail.example.org, without a user and \
        without a path.
        """,
        .alertProxyInvalid: "The proxy is not valid. => Write it like http://proxy.example.org:3128, without a user and without a path.",
        .alertSettingsChanged: "The settings for alerts were changed. {ways?The pool sends alerts by {ways:and}|The pool sends no alerts}.",
        .alertTooManyRecipients: "Alerts can have at most {limit} recipients. => Use a mailing list for more.",
        .alertWebhookInvalid: """
        The URL of the webhook is not valid. => Begin it with https:// or http://. Use at most {limit} ASCII characters, and no spaces.
        """,
    ]
}
