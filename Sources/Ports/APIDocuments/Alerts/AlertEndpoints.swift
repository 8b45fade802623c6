/// The endpoints about alerts.
package enum AlertAPI {
    package static var listAlerts: Endpoint<NoBody, AlertListDocument> {
        Endpoint(
            .get, "/v1/alerts", for: .viewer, "The open alerts, and the state of their delivery.",
            """
            There is one alert for each cause. An account that sees a part of the pool gets the alerts of its machines. A server that \
            has lost the majority adds its own alert, with the `id` 0; read it with `consistency=stale`.
            """,
            query: [APIParameter("all", .flag, "true adds the newest 128 alerts that are over")], problems: [.forbidden])
    }

    package static var acknowledgeAlert: Endpoint<AcknowledgeAlertRequest, AlertDocument> {
        Endpoint(
            .post, "/v1/alerts/{id}/acknowledge", for: .manager, "Notes for everybody that somebody works on an open alert.",
            "For the role in the alert's `handledBy`. The pool still sends each change of the alert. The note ends when it gets worse.",
            problems: [.notFound])
    }

    package static var muteAlert: Endpoint<MuteAlertRequest, AlertDocument> {
        Endpoint(
            .post, "/v1/alerts/{id}/mute", for: .manager, "Stops the messages about an open alert for a time.",
            """
            For the role in the alert's `handledBy`. The mute also holds if the cause goes and comes back. The pool sends the alert \
            again when the time has run out, or when the alert gets worse.
            """,
            problems: [.notFound])
    }

    package static var resetAlert: Endpoint<NoBody, AlertDocument> {
        Endpoint(
            .post, "/v1/alerts/{id}/reset", for: .manager, "Takes back the acknowledgement and the mute of an open alert.",
            "For the role in the alert's `handledBy`. The pool sends an alert again that was muted.", problems: [.notFound])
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
            `mailPassword` again. With OAuth, each change of the login needs `mailClientSecret` again. A channel whose settings change \
            gets all open alerts.
            """)
    }

    package static var testAlerts: Endpoint<NoBody, AlertTestDocument> {
        Endpoint(
            .post, "/v1/alerts/test", for: .administrator, "Sends a test message by each channel.",
            """
            For administrators. The answering server sends the messages, and waits up to 8 seconds. It needs no master. The status is 200 \
            also if a channel has failed. The answer is 409 if no channel is set.
            """,
            kind: .other, problems: [.forbidden, .conflict])
    }

    package static var listThresholds: Endpoint<NoBody, Page<ThresholdDocument>> {
        Endpoint(
            .get, "/v1/alert-thresholds", for: .viewer, "The thresholds that open alerts.",
            "The list is empty for an account that sees a part of the pool.", kind: .list(by: .ruleName))
    }

    package static var setThreshold: Endpoint<SetThresholdRequest, ThresholdDocument> {
        Endpoint(
            .put, "/v1/alert-thresholds/{name}", for: .manager, "Adds a threshold, or replaces the one with this name.",
            """
            For managers. One alert has all selected machines that are above the limit. A change ends the alert of the former values, \
            and the time begins again.
            """,
            problems: [.notFound], hasDryRun: true)
    }

    package static var deleteThreshold: Endpoint<NoBody, DoneDocument> {
        Endpoint(
            .delete, "/v1/alert-thresholds/{name}", for: .manager, "Deletes a threshold.", "For managers. Its alert ends.",
            problems: [.notFound])
    }
}
