/// The endpoints about alerts.
package enum AlertAPI {
    package static var listAlerts: Endpoint<NoBody, AlertListDocument> {
        Endpoint(
            .get, "/v1/alerts", for: .viewer, "The open alerts, and the state of their delivery.",
            """
            For accounts that see the whole pool. There is one alert for each cause. A server that has lost the majority adds its own \
            alert, with the `id` 0; read it with `consistency=stale`.
            """,
            query: [APIParameter("all", .flag, "true adds the newest 128 alerts that are over")], problems: [.forbidden])
    }

    package static var showAlertSettings: Endpoint<NoBody, AlertSettingsDocument> {
        Endpoint(
            .get, "/v1/alerts/settings", for: .administrator, "Where the pool sends its alerts.",
            "For administrators. No answer has the password or the URL of the webhook.", problems: [.forbidden])
    }

    package static var changeAlertSettings: Endpoint<ChangeAlertSettingsRequest, AlertSettingsDocument> {
        Endpoint(
            .patch, "/v1/alerts/settings", for: .administrator, "Changes where the pool sends its alerts: all given values, or none.",
            """
            For administrators. An absent value stays as it is, and an empty one is removed. Another `mailServer` or `mailUser` needs \
            `mailPassword` again. A way whose settings change gets all open alerts.
            """)
    }

    package static var testAlerts: Endpoint<NoBody, AlertTestDocument> {
        Endpoint(
            .post, "/v1/alerts/test", for: .administrator, "Sends a test message by each way.",
            """
            For administrators. The answering server sends the messages, and waits up to 8 seconds. It needs no master. The status is 200 \
            also if a way has failed. The answer is 409 if no way is set.
            """,
            kind: .other, problems: [.forbidden, .conflict])
    }
}
