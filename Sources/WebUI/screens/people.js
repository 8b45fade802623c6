// Accounts and groups. Everybody sees the own account; administrators see all.
import { html, useState } from "../base/preact.js";
import { getAll, part, request } from "../base/api.js";
import { menuItem } from "../base/dangers.js";
import { usePool } from "../base/pool.js";
import { mayAct, useSession } from "../base/session.js";
import { count, size } from "../base/words.js";
import { Button, Card, Empty, Heading, ProblemBox, Tabs, useReading } from "../components/basics.js";
import { attempt } from "../components/confirmation.js";
import { Field, FormDialog, Menu, SizeField, ifChanged } from "../components/dialog.js";
import { Table } from "../components/table.js";
import { OwnAccount } from "./own-account.js";

const ROLES = [
  ["viewer", "Viewer: sees everything"],
  ["user", "User: manages own machines and those of the groups"],
  ["manager", "Manager: manages all machines and rules"],
  ["administrator", "Administrator: can do everything"],
  ["monitor", "Monitor: reads the metrics"],
];
const SIGHTS = [["all", "The whole pool"], ["groups", "Only the machines of its groups"]];
const LIFETIMES = [1, 7, 30, 90, 365].map((days) => [String(days * 86400), `In ${count(days, "day")}`]);
/** @type {Record<API.Account["status"], Look>} */
const STATUSES = {
  active: { word: "Active", symbol: "done", tone: "good" },
  locked: { word: "Locked", symbol: "lock", tone: "warn" },
  expired: { word: "Expired", symbol: "clock", tone: "quiet" },
};
/** @param {string} text */
const list = (text) => text.split(/[\s,]+/).filter(Boolean);

/** @param {{ account?: API.Account, onClose: () => void }} props */
function AccountDialog({ account, onClose }) {
  const [shownRole, setShownRole] = useState(account?.role ?? "user");
  const hasSignOn = useSession().singleSignOn || Boolean(account?.ssoSubject);
  const submit = async (/** @type {Form} */ form) => {
    const groups = list(form.get("groups"));
    const role = /** @type {API.Account["role"]} */ (form.get("role"));
    const ttlSeconds = Number(form.get("lifetime")) || undefined;
    const seesWholePool = form.get("sight") ? form.get("sight") === "all" : undefined;
    if (!account)
      return request("POST", "/accounts", {
        body: { name: form.get("name"), role, groups, password: form.get("password"), ttlSeconds, seesWholePool },
      });
    const addGroups = groups.filter((group) => !account.groups.includes(group));
    const removeGroups = account.groups.filter((group) => !groups.includes(group));
    return request("PATCH", `/accounts/${part(account.name)}`, {
      body: {
        ...(role !== account.role && { role }),
        ...(addGroups.length && { addGroups }),
        ...(removeGroups.length && { removeGroups }),
        ...(form.get("lifetime") === "never" && { isPermanent: true }),
        ...(hasSignOn && form.get("subject") !== (account.ssoSubject ?? "") && { ssoSubject: form.get("subject") }),
        ttlSeconds,
        seesWholePool,
      },
    });
  };
  return html`
    <${FormDialog}
      title=${account ? `Account ${account.name}` : "New account"}
      action=${account ? "Save" : "Create"}
      onClose=${onClose}
      onSubmit=${submit}>
      ${!account && html`
        <${Field}
          label="Name"
          name="name"
          required
          data-focus
          pattern="(?=.{1,64}$)[A-Za-z0-9]([A-Za-z0-9._\\-]*|[A-Za-z0-9._+\\-]*@[A-Za-z0-9][A-Za-z0-9._\\-]*)"
          title="A mail address, or a name of letters, digits, dots, hyphens and underscores"
        />
      `}
      <${Field} label="Role" name="role" value=${shownRole} options=${ROLES} onInput=${(event) => setShownRole(event.target.value)} />
      ${shownRole === "viewer" && html`
        <${Field}
          label="Visibility"
          name="sight"
          options=${[["", account ? "As before" : "Its groups, or without groups all"], ...SIGHTS]}
        />
      `}
      <${Field}
        label="Groups"
        name="groups"
        value=${account?.groups.join(", ")}
        placeholder="shop, lab"
        help="Members of a group share its machines."
      />
      <${Field}
        label="Expires"
        name="lifetime"
        options=${[...(account?.expiresAt ? [["", "As before"], ["never", "Never"]] : [["", "Never"]]), ...LIFETIMES]}
      />
      ${account && hasSignOn && html`
        <${Field} label="Subject for single sign-on" name="subject" value=${account.ssoSubject} help="Empty: no single sign-on." />
      `}
      ${!account && html`
        <${Field}
          label="Initial password"
          name="password"
          type="password"
          autocomplete="new-password"
          required
          minlength="10"
          help="At least 10 characters. The person can change it."
        />
      `}
    <//>
  `;
}

/** @param {{ group?: API.Group, onClose: () => void }} props */
function GroupDialog({ group, onClose }) {
  const submit = (/** @type {Form} */ form) => {
    const name = form.get("name");
    /** @type {API.ChangeGroup} */
    const limits = {
      memoryLimitMiB: ifChanged(Number(form.get("memory")), group?.memoryLimitMiB ?? 0),
      virtualCPULimit: ifChanged(Number(form.get("cpus")), group?.virtualCPULimit ?? 0),
      diskLimitMiB: ifChanged(Number(form.get("disk")), group?.diskLimitMiB ?? 0),
    };
    if (!group) return request("POST", "/groups", { body: { ...limits, name } });
    return request("PATCH", `/groups/${part(group.name)}`, { body: { ...limits, name: ifChanged(name, group.name) } });
  };
  return html`
    <${FormDialog}
      title=${group ? `Group ${group.name}` : "New group"}
      action=${group ? "Save" : "Create"}
      onClose=${onClose}
      onSubmit=${submit}>
      <${Field} label="Name" name="name" value=${group?.name} required data-focus />
      <${SizeField}
        label="Memory limit"
        name="memory"
        unit="g"
        least=${0}
        value=${group?.memoryLimitMiB}
        help="For all its running machines together. Empty: no limit."
      />
      <${Field} label="Virtual CPU limit" name="cpus" type="number" min="0" value=${group?.virtualCPULimit ?? 0} />
      <${SizeField}
        label="Disk limit"
        name="disk"
        unit="g"
        least=${0}
        value=${group?.diskLimitMiB}
        help="For all its disks together. Empty: no limit."
      />
    <//>
  `;
}

/** @param {{ account: API.Account, onClose: () => void }} props */
const PasswordDialog = ({ account, onClose }) => html`
  <${FormDialog}
    title=${`New password for ${account.name}`}
    action="Set password"
    onClose=${onClose}
    onSubmit=${(form) =>
      request("PUT", `/accounts/${part(account.name)}/password`, { body: { password: form.get("password") } })
    }>
    <${Field}
      label="New password"
      name="password"
      type="password"
      autocomplete="new-password"
      minlength="10"
      required
      data-focus
      help="All sessions of the account end."
    />
  <//>
`;

/** @param {Action} action @param {{ name: string }} object @param {() => unknown} send */
const item = (action, { name }, send) => menuItem(action, () => attempt(action, [name], send));

/** @type {Column<API.Account>[]} */
const ACCOUNT_COLUMNS = [
  {
    id: "name", title: "Name", value: ({ name }) => name,
    draw: ({ name, isYours }) => html`${name} ${isYours && html`<span class="badge">you</span>`}`,
  },
  { title: "Status", status: ({ status }) => STATUSES[status] },
  { title: "Role", value: ({ role }) => role },
  { title: "Groups", value: ({ groups }) => groups.join(", ") },
  { title: "Second factor", value: ({ hasSecondFactor }) => (hasSecondFactor ? "On" : "") },
  { title: "Expires", kind: "time", value: ({ expiresAt }) => expiresAt },
];

/** @param {{ accounts: API.Account[], isAdministrator: boolean, again: () => void, run: Run }} props */
function Accounts({ accounts, isAdministrator, again, run }) {
  const [dialog, setDialog] = useState(/** @type {{ kind: "edit" | "password", account?: API.Account } | null} */ (null));
  const close = () => {
    setDialog(null);
    again();
  };
  const removeSecondFactor = (/** @type {API.Account} */ account) =>
    request("POST", `/accounts/${part(account.name)}/second-factor/remove`, { body: {} }).then(again);
  /** @param {API.Account} account @returns {MenuItems} */
  const menu = (account) => [
    ["Role and groups", "edit", () => setDialog({ kind: "edit", account })],
    ["Reset password", "lock", () => setDialog({ kind: "password", account })],
    account.hasSecondFactor && !account.isYours && [
      "Remove second factor",
      "trash",
      () => attempt("remove-second-factor", [account.name], () => removeSecondFactor(account)),
    ],
    item(account.status === "locked" ? "unlock-account" : "lock-account", account, () =>
      run(request("PATCH", `/accounts/${part(account.name)}`, { body: { isLocked: account.status !== "locked" } })),
    ),
    item("delete-account", account, () => request("DELETE", `/accounts/${part(account.name)}`).then(() => again())),
  ];
  return html`
    <${Card}
      title="Accounts"
      actions=${
        isAdministrator && html`
          <${Button} kind="small" icon="plus" onClick=${() => setDialog({ kind: "edit" })}>
            New account
          <//>
        `
      }>
      <${Table}
        label="Accounts"
        items=${accounts}
        columns=${ACCOUNT_COLUMNS}
        textOf=${({ name }) => name}
        actions=${(account) => html`<${Menu} label=${`Actions for ${account.name}`} items=${menu(account)} isHidden=${!isAdministrator} />`}
      />
      ${dialog?.kind === "edit" && html`<${AccountDialog} account=${dialog.account} onClose=${close} />`}
      ${dialog?.kind === "password" && html`<${PasswordDialog} account=${dialog.account} onClose=${close} />`}
    <//>
  `;
}

/** @type {Column<API.Group>[]} */
const GROUP_COLUMNS = [
  { id: "name", title: "Name", value: ({ name }) => name },
  { title: "Members", value: ({ members }) => members.join(", ") },
  { title: "Machines", kind: "number", value: (group) => group.machineCount, link: ({ name }) => `/ui/vms?q=${part(name)}` },
  {
    title: "Memory", kind: "number", value: (group) => group.usedMemoryMiB, format: size,
    note: ({ memoryLimitMiB: most }) => most && `of ${size(most)}`,
  },
  {
    title: "Virtual CPUs", kind: "number", value: (group) => group.usedVirtualCPUs,
    note: ({ virtualCPULimit: most }) => most && `of ${most}`,
  },
  {
    title: "Disks", kind: "number", value: (group) => group.usedDiskMiB, format: size,
    note: ({ diskLimitMiB: most }) => most && `of ${size(most)}`,
  },
];

/** @param {{ groups: API.Group[], isAdministrator: boolean, again: () => void, run: Run }} props */
function Groups({ groups, isAdministrator, again, run }) {
  const [dialog, setDialog] = useState(/** @type {{ group?: API.Group } | null} */ (null));
  /** @param {API.Group} group @returns {MenuItems} */
  const menu = (group) => [
    ["Change", "edit", () => setDialog({ group })],
    item("delete-group", group, () => run(request("DELETE", `/groups/${part(group.name)}`))),
  ];
  return html`
    <${Card}
      title="Groups"
      actions=${
        isAdministrator && html`
          <${Button} kind="small" icon="plus" onClick=${() => setDialog({})}>
            New group
          <//>
        `
      }>
      <${Table}
        label="Groups"
        items=${groups}
        columns=${GROUP_COLUMNS}
        textOf=${({ name }) => name}
        actions=${(group) => html`<${Menu} label=${`Actions for ${group.name}`} items=${menu(group)} isHidden=${!isAdministrator} />`}
        empty=${html`<${Empty} icon="people" title="No groups">The members of a group share its machines.<//>`}
      />
      ${dialog && html`
        <${GroupDialog}
          group=${dialog.group}
          onClose=${() => {
            setDialog(null);
            again();
          }}
        />
      `}
    <//>
  `;
}

export function PeopleScreen() {
  const view = usePool();
  const session = useSession();
  const [problem, setProblem] = useState(/** @type {Problem | null} */ (null));
  const [round, setRound] = useState(0);
  const again = () => setRound((number) => number + 1);
  const run = (/** @type {Promise<unknown>} */ promise) =>
    promise.then(() => {
      setProblem(null);
      again();
    }, setProblem);
  const { value, problem: refusal } = useReading(
    async () => {
      const query = /** @type {const} */ ({ consistency: "stale", ...(view.isPast && { at: view.index }) });
      const [accounts, groups] = await Promise.all([getAll("/accounts", "accounts", query), getAll("/groups", "groups", query)]);
      return { accounts: accounts.documents, groups: groups.documents };
    },
    `${round} ${view.isPast}`,
    view.index,
  );
  const isAdministrator = mayAct(session, "administrator") && !view.blockedReason;
  const tabs = { accounts: ["Accounts", Accounts], groups: ["Groups", Groups], ...(!view.isPast && { you: ["Your account", OwnAccount] }) };
  return html`
    <${Heading}
      title="Users"
      note=${value && `${count(value.accounts.length, "account")}, ${count(value.groups.length, "group")}`}
    />
    <${ProblemBox} problem=${problem ?? refusal} onDismiss=${() => setProblem(null)} />
    ${value && html`
      <${Tabs}
        label="Users"
        tabs=${tabs}
        ...${value}
        isAdministrator=${isAdministrator}
        again=${again}
        run=${run}
        blockedReason=${view.blockedReason}
      />
    `}
  `;
}
