#!/usr/bin/python3
"""Prints the programs that .ci/run installs: for all tests, or only for the changes since a commit."""
import argparse
import re
import subprocess
import sys
from collections.abc import Iterable

from changed import ALL, ROOT, changed_paths, choose

WITH_SERVERS = "Client Cluster Compatibility Deployment Engine ForeignClients ZooKeeperFrontend Server Storage Tool WebConsole"
# Every run chooses these tests, which only read files.
WITH_ONLY_THE_SDK = {"Client.Documentation.PageTests"}

# Debian's packages, and the tests that use them. Tests are named as in changed.py.
PACKAGES = {
    "gcc libc6-dev procps postgresql iproute2 curl openssl python3-kazoo python3-pure-sasl": WITH_SERVERS,
    "default-jdk-headless libzookeeper-java libcurator-recipes-java": WITH_SERVERS,
    "pgbouncer pgpool2": "Storage",
    "python3-pytest python3-mock python3-objgraph libzookeeper-mt-dev": "ForeignClients",
    "krb5-kdc krb5-admin-server krb5-user python3-kerberos": "Compatibility.Kerberos Compatibility.Moving",
    "fish tmux zsh": "Tool",
    "busybox systemd prometheus zlib1g-dev": "Deployment",
    "nginx chromium-headless-shell fonts-dejavu-core": "WebConsole",
}
# Programs that Debian lacks. .ci/run keeps them in its cache, which needs no root.
DOWNLOADS = {
    "powershell": "Tool.CoordinatingCompletion",
    "rclone": "Tool.BackupProgram",
    "kubernetes": "Deployment.Kubernetes.Chart Cluster.Gateways.ShippedDeployment",
}
# The checks of scripts and workflows, and the paths that choose them.
LINTERS = {
    "shellcheck flake8 mypy": r"\.ci/|.*\.(py|sh)$",
    "actionlint": r"\.github/|\.devcontainer/",
}


def overlap(one: str, other: str) -> bool:
    """Whether a test can belong to both names."""
    return one.startswith(other) or other.startswith(one)


def needs_of(tests: Iterable[str], paths: Iterable[str] | None) -> list[str]:
    """Without paths, all scripts and workflows count as changed."""
    chosen = set(tests) - WITH_ONLY_THE_SDK
    groups = [
        programs for programs, users in (PACKAGES | DOWNLOADS).items()
        if any(overlap(user, test) for user in users.split() for test in chosen)]
    groups += [programs for programs, pattern in LINTERS.items() if paths is None or any(re.match(pattern, one) for one in paths)]
    return " ".join(groups).split()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", nargs="?")
    commit = parser.parse_args().commit
    try:
        paths = changed_paths(ROOT, commit) if commit else None
    except subprocess.CalledProcessError:
        return 2  # git has printed the cause.
    print("\n".join(needs_of(ALL.split() if paths is None else choose(paths).tests, paths)))
    return 0


if __name__ == "__main__":
    sys.exit(main())
