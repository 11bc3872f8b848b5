"""Commands for three running machines of machine.sh. The first argument of the program is their folder."""
import re
import shlex
import sys

from steps import block_of, run

MACHINES = (1, 2, 3)


def machine(action: str, number: int) -> str:
    return f"tests/Shipped/machine.sh {action} {shlex.quote(sys.argv[1])} {number}"


def on(number: int, script: str) -> str:
    return f"{machine('run', number)} {shlex.quote('set -e; cd; ' + script)}"


def hand_out_release() -> None:
    """Puts the archive and one new secret into root's home on each machine."""
    archive = re.findall(r"\S+\.tar\.gz", block_of("operate/deployment.md", "/opt/coordination"))[0]
    run(on(1, f"cd /shared; cp clone/deploy/systemd/* tool; tar -c tool | gzip -1 >{archive}; openssl rand -hex 32 >secret"))
    for number in MACHINES:
        run(on(number, f"cp /shared/secret /shared/{archive} ."))
