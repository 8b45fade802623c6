#!/usr/bin/env python3
"""Compares how ovm and xl read a vm.cfg. xl uses the library libxlutil for that. Needs libxen-dev and cc, but not Xen.

    compare-readers.py [COUNT] [SEED] [-v]     run it in the project's root, after a release build; default: 2000 disks, seed 1

OVM_BINARY is the path of another program than .build/release/ovm. OVM_LIBVIRT is a folder with libvirt's sources. Its files are converted too.

1. Random disk strings from the words in xl-disk-configuration(5): ovm and xl must read the same disk. xl may refuse a string that ovm
   accepts. A string without a device counts as refused by both, because xl refuses it later.
2. Files that `ovm vm config convert --for xl` writes: libxlutil must read the same values from the new file and from the original.

The last line has the counts. The exit status is 0 only if there is no difference.
"""
import collections, glob, json, os, random, re, subprocess, sys, tempfile

OVM = os.environ.get("OVM_BINARY", ".build/release/ovm")
numbers = [int(a) for a in sys.argv[1:] if a.isdigit()]
COUNT, SEED = (numbers + [2000, 1][len(numbers):])[:2]
VERBOSE = "-v" in sys.argv

READER = r"""
#include <stdio.h>
#include <string.h>
#include <libxl.h>
#include <libxlutil.h>
/* stdin: one text in each line, with \1 for a newline. Arguments: the keys to print. */
static void disk(XLU_Config *c, const char *spec) {
    const char *formats[] = {"unknown", "qcow", "qcow2", "vhd", "raw", "empty", "qed"}, *backends[] = {"", "phy", "tap", "qdisk", "standalone"};
    libxl_device_disk d;
    libxl_device_disk_init(&d);
    if (xlu_disk_parse(c, 1, &spec, &d)) printf("refused");
    else {
        printf("target=%s;vdev=%s;format=%s;access=%s;cdrom=%d;", d.pdev_path ? d.pdev_path : "", d.vdev ? d.vdev : "", formats[d.format],
               d.readwrite ? "rw" : "ro", d.is_cdrom);
        if (d.backend) printf("backendtype=%s;", backends[d.backend]);
        if (d.script && *d.script) printf("script=%s;", d.script);
        if (d.backend_domname && *d.backend_domname) printf("backend=%s;", d.backend_domname);
        if (!libxl_defbool_is_default(d.discard_enable)) printf("discard=%d;", libxl_defbool_val(d.discard_enable));
        if (d.direct_io_safe) printf("safe;");
    }
    libxl_device_disk_dispose(&d);
}
int main(int count, char **keys) {
    char *line = NULL; size_t size = 0; ssize_t length; FILE *null = fopen("/dev/null", "w");
    while ((length = getline(&line, &size, stdin)) > 0) {
        if (line[length - 1] == '\n') line[--length] = 0;
        for (char *p = line; *p; p++) if (*p == 1) *p = '\n';
        XLU_Config *c = xlu_cfg_init(null, "x");
        if (xlu_cfg_readdata(c, line, length)) { printf("UNREADABLE\n"); xlu_cfg_destroy(c); continue; }
        for (int i = 1; i < count; i++) {
            const char *text; XLU_ConfigList *list; int items;
            if (!xlu_cfg_get_list(c, keys[i], &list, &items, 1)) {
                printf("%s=[", keys[i]);
                for (int j = 0; j < items; j++) {
                    const char *item = xlu_cfg_get_listitem(list, j);
                    if (item && !strcmp(keys[i], "disk")) disk(c, item); else printf("%s", item ? item : "?");
                    printf("\3");
                }
                printf("]\2");
            } else if (!xlu_cfg_get_string(c, keys[i], &text, 1)) printf("%s=%s\2", keys[i], text);
        }
        printf("\n");
        xlu_cfg_destroy(c);
    }
}
"""

TARGETS = """/dev/vg/a /a.img a.img vg/a phy:/dev/a phy:vg/a file:/a file:a.img tap:aio:/a tap2:aio:/a tap:qcow2:/a.q tap2:vhd:/a raw:/a qcow2:/a vhd:/x
    qcow:/q drbd:r0 iscsi:iqn.2001-05.com:x nbd:10.0.0.1 rbd:pool/img:conf=/c /OVS/Repositories/0004fb/VirtualDisks/0004fb.img /a:b aio:/a ioemu:/a foo:/a""".split()
FORMATS = ["", "", "raw", "raw", "qcow2", "qcow", "vhd", "qed"]
DEVICES = "hda xvda hdc:cdrom hda:disk sda1 xvdaa d0p1 51712 hdc xvda:cdrom sdb".split()
ACCESS = ["", "r", "ro", "w", "rw"]
WORDS = """devtype=cdrom devtype=disk cdrom backendtype=phy backendtype=qdisk backendtype=tap backendtype= script=block-x script= backend=dom1 backend=
    discard no-discard direct-io-safe format= access= vdev=""".split()


def specification(r):
    form, words, last = r.random(), [r.choice(WORDS) for _ in range(r.choice([0, 0, 0, 1, 1, 2, 3]))], []
    if form < 0.35:
        items = [r.choice(TARGETS), r.choice(FORMATS), r.choice(DEVICES), r.choice(ACCESS)][:r.choice([3, 4, 4])]
    elif form < 0.65:
        items = [r.choice(TARGETS), r.choice(DEVICES), r.choice(ACCESS)]
    else:
        words += ["vdev=" + r.choice(DEVICES).split(":")[0], "format=" + r.choice(FORMATS), "access=" + r.choice(ACCESS)]
        items, last = [], ["target=" + r.choice(TARGETS)]
    for word in words:
        items.insert(r.randint(0, len(items)), word)
    return ",".join((" " if r.random() < 0.05 else "") + i for i in items + last)


def ours(disk):
    d = collections.defaultdict(str, disk)
    text = f"target={d['target']};vdev={d['vdev']};format={d['format'] if d['target'] or not d['cdrom'] else 'empty'};"
    text += f"access={'rw' if d['access'] in ('rw', 'w!') else 'ro'};cdrom={int(d['cdrom'])};"
    text += "".join(f"{k}={d[k]};" for k in ("backendtype", "script", "backend") if d[k])
    return text + (f"discard={int(d['discard'])};" if "discard" in disk else "") + ("safe;" if d["direct-io-safe"] else "")


def xl(reader, texts, keys):
    lines = "".join(t.replace("\n", "\1") + "\n" for t in texts)
    return subprocess.run([reader, *keys], input=lines, capture_output=True, text=True, errors="replace").stdout.split("\n")[:-1]


def disks(folder, reader, count):
    r = random.Random(SEED)
    specs = sorted({specification(r) for _ in range(COUNT)})
    texts = [f"name = 'n{i}'\ntype = 'hvm'\nmemory = 64\ndisk = [ '{s}' ]\n" for i, s in enumerate(specs)]
    for i, text in enumerate(texts):
        open(f"{folder}/{i}.cfg", "w").write(text)
    found = {}
    for start in range(0, len(texts), 500):
        files = [f"{folder}/{i}.cfg" for i in range(start, min(start + 500, len(texts)))]
        out, decoder, place = "", json.JSONDecoder(), 0
        out += subprocess.run([OVM, "vm", "config", "check", "-o", "json", *files], capture_output=True, text=True).stdout
        while place < len(out.rstrip()):
            document, place = decoder.raw_decode(out, place)
            if "exitStatus" not in document:
                found[int(document["name"][1:])] = document
            place += len(out[place:]) - len(out[place:].lstrip())
    for i, (spec, theirs) in enumerate(zip(specs, xl(reader, texts, ["disk"]))):
        theirs = theirs.removeprefix("disk=[").split("\3")[0]
        mine = ours(found[i]["disk"][0]) if i in found else "refused"
        if theirs == mine or (mine == "refused" and ";vdev=;" in theirs):
            count["the same disk"] += 1
        elif theirs == "refused":
            count["read where xl refuses"] += 1
        else:
            count["DIFFERENT"] += 1
            print(f"DIFFERENT  {spec!r}\n    xl    {theirs}\n    ours  {mine}")


def canonical(key, value):
    """Sorts the parameters of a vif and converts its rate, because both have many spellings."""
    if key != "vif" or value is None:
        return value
    def rate(text):
        amount, unit, rest = re.fullmatch(r"(\d+)([GMK]?[Bb])/s(.*)", text).groups()
        return f"{int(amount) * {'G': 10**9, 'M': 10**6, 'K': 1000}.get(unit[0], 1) * (8 if unit[-1] == 'B' else 1)}{rest}"
    items = []
    for item in value.strip("[]").split("\3"):
        pairs = [p.strip() for p in item.split(",") if p.strip()]
        pairs = ["rate=" + rate(p[5:]) if p.startswith("rate=") else p.lower().replace("-", ":") if p.startswith("mac=") else p for p in pairs]
        items.append(sorted("type=vif" if p == "type=netfront" else p for p in pairs))
    return items


def conversions(reader, count):
    folder = os.environ.get("OVM_LIBVIRT")
    files = glob.glob("Tests/VMConfigFileTests/Samples/*.cfg")
    files += glob.glob(f"{folder}/tests/x[lm]configdata/*.cfg") + glob.glob(f"{folder}/xen/examples/*") if folder else []
    for file in sorted(files):
        done = subprocess.run([OVM, "vm", "config", "convert", "--for", "xl", file], capture_output=True, text=True)
        # Only one of our own samples has an error. The files of other projects may have more.
        may_be_refused = not file.startswith("Tests/") or file.endswith("/refused.cfg")
        if done.returncode not in ((0, 1) if may_be_refused else (0,)):
            count["DIFFERENT"] += 1
            print(f"DIFFERENT  {file}: ovm ended with status {done.returncode}: {done.stderr.strip()}")
            continue
        if done.returncode:
            count["files refused"] += 1
            if VERBOSE:
                print(f"refused    {file}: {done.stderr.strip()}")
            continue
        original = open(file, encoding="utf-8").read()
        keys = sorted(set(re.findall(r"(?m)^\s*([A-Za-z_]\w*)\s*\+?=", original + "\n" + done.stdout)))
        before, after = xl(reader, [original, done.stdout], keys)
        if after == "UNREADABLE":
            count["DIFFERENT"] += 1
            print(f"DIFFERENT  {file}: xl cannot read what convert --for xl wrote")
        elif before == "UNREADABLE":
            count["files that only ours reads"] += 1
        else:
            a, b = (dict(p.split("=", 1) for p in t.split("\2") if p) for t in (before, after))
            number = lambda v: int(v, 0) if isinstance(v, str) and re.fullmatch(r"0x[0-9a-fA-F]+|[1-9]\d*|0", v) else v
            changed = [
                k for k in sorted(a | b) if number(canonical(k, a.get(k))) != number(canonical(k, b.get(k)))
                # `builder` becomes `type`. ovm also writes some defaults, which are the same as those of xl.
                and not (k == "builder" and k not in b) and not (k in ("type", "memory", "vcpus") and k not in a)]
            count["DIFFERENT" if changed else "files with the same values"] += 1
            for k in changed:
                print(f"DIFFERENT  {file}: {k}: {a.get(k)!r} became {b.get(k)!r}")


def main():
    count = collections.Counter()
    with tempfile.TemporaryDirectory() as folder:
        open(f"{folder}/reader.c", "w").write(READER)
        subprocess.run(["cc", "-w", "-o", f"{folder}/reader", f"{folder}/reader.c", "-lxlutil", "-lxenlight"], check=True)
        disks(folder, f"{folder}/reader", count)
        conversions(f"{folder}/reader", count)
    print(", ".join(f"{n} {what}" for what, n in count.most_common()))
    sys.exit(1 if count["DIFFERENT"] or not count["the same disk"] else 0)


main()
