"""The steps of data.py that need real file systems: in a guest that has crashed, and below a target whose bits rot."""
import contextlib
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from data_steps import Turn, spoil_pack, step
from data_truth import BYTES, HEALED
from data_world import MIB
from servers import Failure, run

HELPERS = Path(__file__).resolve().parents[1] / "Backup"


def download_after_crash(turn: Turn, format: str, may_refuse: bool) -> None:
    """The machine is off, so only the file system itself shows the crash."""
    site = turn.site
    name = site.new_name("crashed")
    folder = site.folder / name
    folder.mkdir()
    made = subprocess.run([HELPERS / "crash-guest.sh", format], cwd=folder, text=True, capture_output=True)
    if made.returncode:
        raise Failure(f"The judge cannot make a crashed {format}: {made.stderr.strip()}")
    (folder / "image").rename(site.storage / f"main/{name}-disk.img")
    turn.pool.ovm(f"storage adopt main --file {name}-disk.img --group shop")
    turn.pool.ovm(f"vm create {name} --memory 64M --disk {name}-disk --group shop")
    turn.pool.ovm(f"backup run {name}")
    backup = next(each["id"] for each in turn.pool.backups() if each["name"] == name)
    for path in "busy/small", "busy/large", "moved/new", "calm/file":
        copy = folder / Path(path).name
        if turn.pool.accepts(f"backup download {backup} /xvda/{path} --to {copy}"):
            is_right = copy.read_bytes() == (folder / "tree" / path).read_bytes()
            turn.check(BYTES, is_right, f"The download of {path} from a crashed {format} has other bytes than the guest has synced.")
        else:
            turn.check(BYTES, may_refuse and path != "calm/file", f"The download of {path} from a crashed {format} was refused.")
    turn.pool.ovm(f"backup delete {backup} --force")
    turn.pool.discard(name)
    turn.pool.await_target()
    shutil.rmtree(folder)


@step
def crashed_ext4(turn: Turn) -> None:
    download_after_crash(turn, "ext4", may_refuse=False)


@step
def crashed_xfs(turn: Turn) -> None:
    download_after_crash(turn, "xfs", may_refuse=True)


@contextlib.contextmanager
def target_on_btrfs(turn: Turn) -> Iterator[Path]:
    """Yields the file of the btrfs. Afterwards the target is in its former place again, without the files that were set aside."""
    site = turn.site
    turn.pool.await_target()
    image = site.folder / site.new_name("btrfs")
    copy = shutil.copytree(site.target, site.folder / site.new_name("copy"))
    with open(image, "wb") as file:
        file.truncate(1024 * MIB)
    run("mkfs.btrfs", "-q", str(image))
    run("mount", "-o", "loop,max_inline=0", str(image), str(site.target))
    shutil.copytree(copy, site.target, dirs_exist_ok=True)
    shutil.rmtree(copy)
    yield image
    turn.pool.await_target()
    shutil.copytree(site.target, copy, ignore=shutil.ignore_patterns("damaged"))
    run("umount", "--lazy", str(site.target))
    image.unlink()
    shutil.rmtree(site.target)
    copy.rename(site.target)


@step
def unreadable_pack(turn: Turn) -> None:
    with target_on_btrfs(turn) as image:
        spoil_pack(turn, lambda pack: run(str(HELPERS / "rot.py"), str(image), str(pack), str(pack.stat().st_size // 2)))


@step
def unreadable_snapshot(turn: Turn) -> None:
    """No server has the snapshot in its cache, so each list fails until the repair."""
    name = turn.site.any_machine()
    with target_on_btrfs(turn) as image:
        lost = turn.back_up(name)
        turn.auditor.lasting.remove(lost)
        run(str(HELPERS / "rot.py"), str(image), str(turn.site.target / "snapshots" / lost), "10")
        shutil.rmtree(turn.pool.servers[0].data / "backup/cache")
        turn.check_target()
        turn.auditor.require(HEALED, {turn.back_up(name)})
        turn.pool.ovm("backup target check vault --accept-loss")
