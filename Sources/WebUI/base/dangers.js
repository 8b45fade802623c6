// The table of actions, with the danger of each. Buttons, menus, the palette and the bulk bar ask it whether people must confirm.

/** It interrupts nothing and loses nothing. */
const HARMLESS = "harmless";
/** It interrupts somebody's work, and another action undoes it. People confirm it, except on the page of its object. */
const DISRUPTIVE = "disruptive";
/** It can lose data or access. People always confirm it. */
const DESTRUCTIVE = "destructive";

/** @param {string} noun @param {string} [warning] */
const deletion = (noun, warning, word = "Delete") => ({ word, noun, icon: "trash", danger: DESTRUCTIVE, warning });

/**
 * @typedef {object} Row
 * @property {string} word
 * @property {string} danger
 * @property {string} [icon]
 * @property {API.Machine["operations"][number]} [needs] the operation that a machine must allow
 * @property {string} [alias] another word that people search for
 * @property {string} [about] a help in menus
 * @property {string} [noun] the kind of the object, if it is no machine
 * @property {string} [warning] the consequence, for the confirmation
 * @property {ActionBody} [body] the body of the request, unless the question chooses one
 * @property {boolean} [isUnrecorded] whether the history lacks the action, so that its question asks for no reason
 * @property {boolean} [hasWays] whether the question asks how the guest ends
 */

/**
 * Lets the type check know the names of the actions.
 * @template {string} Name
 * @param {Record<Name, Row>} rows
 */
const table = (rows) => rows;

export const ACTIONS = table({
  start: { word: "Start", icon: "running", danger: HARMLESS, needs: "start" },
  resume: { word: "Resume", icon: "running", danger: HARMLESS, needs: "resume" },
  unpause: { word: "Unpause", icon: "running", danger: HARMLESS, needs: "unpause" },
  stop: { word: "Stop", icon: "stop", danger: DESTRUCTIVE, needs: "stop", body: {}, hasWays: true },
  reboot: { word: "Reboot", icon: "reboot", danger: DESTRUCTIVE, needs: "reboot", body: {}, hasWays: true },
  pause: {
    word: "Pause", icon: "paused", danger: DISRUPTIVE, needs: "pause", about: "Its memory stays allocated",
    warning: "A paused machine does no work until you unpause it.",
  },
  suspend: {
    word: "Suspend", icon: "suspended", danger: DISRUPTIVE, needs: "suspend", about: "Its memory goes to a disk until it resumes",
    warning: "A suspended machine does no work until you resume it.",
  },
  migrate: {
    word: "Migrate", alias: "move", icon: "migrate", danger: DISRUPTIVE, needs: "migrate", body: {}, about: "It moves to another server",
    warning: "The pool chooses another server. A guest may be suspended while it moves.",
  },
  "reset-status": { word: "Clear error", icon: "done", danger: HARMLESS, needs: "reset-status" },

  lock: { word: "Lock", icon: "lock", danger: HARMLESS },
  unlock: { word: "Unlock", icon: "lock", danger: DISRUPTIVE, warning: "The machine can then be stopped, changed and deleted." },
  eject: { word: "Eject", danger: DISRUPTIVE, warning: "The guest can no longer read the CD." },
  "ctrl-alt-del": { word: "Send Ctrl Alt Del", noun: "to", danger: DISRUPTIVE, warning: "Many guests reboot at once.", isUnrecorded: true },
  "remove-certificate": deletion("certificate", "Browsers warn again until they trust the pool's authority.", "Remove"),
  "remove-pool-address": deletion("address", "Pages and scripts that use this address lose their connection.", "Remove"),
  "cancel-task": { word: "Cancel task", danger: DISRUPTIVE, warning: "The unfinished work of the task is discarded." },
  "lock-account": { word: "Lock", noun: "account", icon: "lock", danger: DISRUPTIVE, warning: "The account cannot use the pool any more." },
  "unlock-account": { word: "Unlock", noun: "account", icon: "lock", danger: HARMLESS },
  fence: { word: "Fence", icon: "error", danger: DESTRUCTIVE },
  "test-fencing": {
    word: "Reset", noun: "server", icon: "reboot", danger: DESTRUCTIVE, isUnrecorded: true,
    warning: "The test stalls its lease holder, and the watchdog resets the server. The pool refuses that while the server runs a machine.",
  },
  "reboot-servers": {
    word: "Reboot", icon: "reboot", danger: DESTRUCTIVE,
    warning: "The pool migrates the machines of a server away, reboots the server, and brings them back. It stops at the first failure.",
  },
  "update-servers": {
    word: "Update", icon: "download", danger: DESTRUCTIVE,
    warning: "The pool installs the listed updates on one server after the other. It stops at the first failure.",
  },
  "declare-dead": { word: "Declare dead", icon: "error", danger: DESTRUCTIVE },
  detach: { word: "Detach", danger: DESTRUCTIVE },
  "delete-machine": deletion("", "The pool forgets the machine and its configuration. This cannot be undone."),
  "delete-volume": deletion(""),
  "delete-export": deletion("export", "The file is deleted at once. A download that is still running fails."),
  "empty-bin": deletion("the bin of", "Its deleted disks cannot be restored afterwards.", "Empty"),
  "roll-back": {
    word: "Roll back", noun: "to snapshot", icon: "history", danger: DESTRUCTIVE,
    warning: "The machine must be off. It gets the disks and the configuration of the snapshot. A new snapshot keeps its present state.",
  },
  "renew-generation": {
    word: "Renew", noun: "the generation ID of", danger: DESTRUCTIVE,
    warning: "Do this if the disks were set back without the pool. A domain controller then fetches its data from another one.",
  },
  "delete-snapshot": deletion("snapshot", "You cannot roll back to it afterwards. The machine and its other snapshots do not change."),
  "delete-template": deletion("template", "The template is deleted together with its disks."),
  "delete-backup": deletion("backup", "Nobody can restore it afterwards."),
  "delete-plan": deletion("plan", "Its machines get no further backups from it. Its backups stay until somebody deletes them."),
  "turn-off-plan": {
    word: "Disable", noun: "plan", icon: "off", danger: DISRUPTIVE, warning: "Its machines get no further backups from it.",
  },
  "remove-target": deletion("target", "The backups stay, but the pool deletes its copy of the key. Without the recovery sheet, they are lost.", "Remove"),
  "remove-repository": deletion(
    "repository", "The pool forgets its disks and templates. The files stay, and you can add and adopt it again.", "Remove",
  ),
  "replace-authority": {
    word: "Replace", noun: "the authority of", danger: DESTRUCTIVE,
    warning: "Browsers that trust the present authority warn again. Unused join tokens become invalid.",
  },
  "delete-device": deletion("device", "The pool deletes only the name and its grants. The data on the device stays."),
  "delete-network": deletion("network", "Each server removes the devices that it has made for the network. A server's own bridge stays."),
  "remove-firewall-rule": deletion("the rule", undefined, "Remove"),
  "remove-cloud-init": deletion("the cloud-init settings of", "The user data is lost. The guest keeps what cloud-init has set.", "Remove"),
  "remove-ssh-key": deletion("the key", "New machines no longer get the key. Present machines keep it.", "Remove"),
  "delete-rule": deletion("rule", "The pool no longer follows this rule when it places machines."),
  "delete-threshold": deletion("threshold", "Its alert ends, and the pool no longer watches this limit."),
  "delete-group": deletion("group", "The group is deleted together with its limits."),
  "delete-account": deletion("account", "Its sessions and tokens end at once. Its machines stay."),
  "remove-second-factor": deletion(
    "the second factor of", "The password alone then logs in. If the pool requires a second factor, that login sets one up.", "Remove",
  ),
  "require-second-factor": {
    word: "Require", noun: "a second factor for", danger: DISRUPTIVE,
    warning: "Other people who have none are logged out, and set one up at their next login. " +
      "The tokens that people have made with a password alone end, and their scripts stop.",
  },
  "waive-second-factor": {
    word: "Stop requiring", noun: "a second factor for", danger: DISRUPTIVE, warning: "Accounts that have a second factor keep it.",
  },
  "end-token": deletion("", "The browser or script that uses it loses its access at once.", "End"),
  "revoke-join-token": deletion("token", "No server can join with this token any more.", "Revoke"),
  "remove-server": deletion("server", "The server leaves the pool for good. To return, it must join again.", "Remove"),
  "dismiss-secrets": deletion("list", "The secrets stay as they are. Do this only if nobody can read the disk of the removed server.", "Dismiss"),
});

/** @param {Action} action */
export const isDestructive = (action) => ACTIONS[action].danger === DESTRUCTIVE;

/**
 * `isOwnPage`: the screen shows only the object of the action. `isGuess`: the page has completed what somebody typed.
 * @param {Action} action @param {{ isOwnPage?: boolean, isGuess?: boolean }} options
 */
export const mustConfirm = (action, { isOwnPage, isGuess } = {}) =>
  Boolean(isGuess) || isDestructive(action) || (ACTIONS[action].danger === DISRUPTIVE && !isOwnPage);

/**
 * The entry of a `Menu`.
 * @param {Action} action
 * @param {() => unknown} run
 * @returns {MenuItem}
 */
export function menuItem(action, run) {
  const { word, icon, about } = ACTIONS[action];
  return [word, icon, run, isDestructive(action) ? "danger" : "", about];
}
