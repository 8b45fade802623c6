// Which page of the manual explains which screen.
import { html } from "../base/preact.js";
import { useRoute } from "../base/route.js";
import { Icon } from "./icon.js";

/** The key is the first part of a screen's path. A tab with a page of its own follows after a colon. */
const PAGES = new Map([
  ["", "index"],
  ["vms", "how-to/machines"],
  ["vms:backups", "how-to/restore"],
  ["vms:placement", "explanation/placement"],
  ["vms:snapshots", "how-to/snapshots"],
  ["vms:configuration", "reference/vm-cfg"],
  ["new-machine", "how-to/create-machines"],
  ["servers", "how-to/servers"],
  ["servers:devices", "how-to/passthrough"],
  ["storage", "how-to/storage"],
  ["networks", "how-to/networks"],
  ["backups", "how-to/backup"],
  ["backups:targets", "how-to/backup-targets"],
  ["alerts", "how-to/alerts"],
  ["tasks", "how-to/monitoring"],
  ["history", "how-to/monitoring"],
  ["people", "how-to/accounts"],
  ["settings", "how-to/high-availability"],
  ["rehearsal", "how-to/rehearsal"],
  ["self-test", "how-to/self-test"],
  ["licences", "index"],
]);

/** The link to the manual for the present screen. It opens another tab, so that forms and uploads stay. */
export function ManualLink() {
  const { path, query } = useRoute();
  const [screen = ""] = path;
  const page = PAGES.get(`${screen}:${query.get("tab")}`) ?? PAGES.get(screen) ?? "index";
  return html`
    <a class="icon-button" href=${`/ui/assets/manual/${page}.html`} target="_blank" aria-label="Manual" title="Manual">
      <${Icon} name="book" />
    </a>
  `;
}
