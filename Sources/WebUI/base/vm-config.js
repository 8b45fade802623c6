// Reads the devices of a vm.cfg, for display only. The pool has the real reader.

/** The values of a setting: a list such as disk, or a single text. The last assignment counts, as in Xen. */
export function readSetting(configuration, name) {
  const pattern = new RegExp(
    `(?:^|[\\n;])[ \\t]*${name}[ \\t]*=[ \\t]*(\\[[\\s\\S]*?\\](?=[ \\t]*(?:[#;\\n]|$))|[^\\n;#]+)`,
    "g",
  );
  const text = [...configuration.matchAll(pattern)].pop()?.[1] ?? "";
  const strings = [...text.matchAll(/'((?:[^'\\]|\\.)*)'|"((?:[^"\\]|\\.)*)"/g)].map((match) => match[1] ?? match[2]);
  return text.startsWith("[") || strings.length ? strings : [text.trim()].filter(Boolean);
}

const DEVICE = /^(?:ioemu:)?((?:xvd|hd|sd|vd)[a-z]+\d*)(:cdrom)?$/;

/** The disks and CD drives: `{ device, target, isCD, access }`. */
export function readDisks(configuration) {
  return readSetting(configuration, "disk").map((text) => {
    const fields = text.split(",").map((field) => field.trim());
    const position = fields.findIndex((field) => DEVICE.test(field.replace(/^vdev=/, "")));
    const [, device, cd] = position < 0 ? [] : DEVICE.exec(fields[position].replace(/^vdev=/, ""));
    const target =
      fields.find((field) => field.startsWith("target="))?.slice(7) ??
      (position > 0 ? fields.slice(0, position === 2 ? 1 : position).join(",") : "");
    const isCD = Boolean(cd) || fields.includes("cdrom") || fields.includes("devtype=cdrom");
    return {
      text,
      device,
      target: target.replace(/^(?:(?:phy|file|tap2?|aio|raw|qcow2|vhd):)+/, ""),
      isCD,
      isReadOnly: fields.some((field) => /^(access=)?(r|ro)!?$/.test(field)),
    };
  });
}

/** The network interfaces: `{ position, mac, bridge, rate }`. */
export function readInterfaces(configuration) {
  return readSetting(configuration, "vif").map((text, position) => {
    const fields = Object.fromEntries(text.split(",").map((field) => field.trim().split("=")));
    return { position, ...fields };
  });
}

/** A vm.cfg for the fields that the form has. Quotes cannot occur in them. */
export function writeConfig({ name, memory, cpus, type, disk, cd, bridge }) {
  const clean = (text) => text.trim().replace(/["\\\n]/g, "");
  const disks = [
    disk && `"${clean(disk)},raw,xvda,rw"`,
    cd && `"${clean(cd)},raw,${type === "hvm" ? "hdc" : "xvdc"},cdrom"`,
  ].filter(Boolean);
  const lines = [`name = "${clean(name)}"`, `type = "${type}"`, `memory = ${memory}`, `vcpus = ${cpus}`];
  if (disks.length) lines.push(`disk = [ ${disks.join(", ")} ]`);
  if (bridge) lines.push(`vif = [ "bridge=${clean(bridge)}" ]`);
  if (type === "hvm") lines.push(`vnc = 1`, `boot = "${cd ? "dc" : "c"}"`);
  return `${lines.join("\n")}\n`;
}
