#!/usr/bin/python3
"""Prints the tests for the paths that differ from a commit, as arguments for lanes.py."""
import argparse
import re
import subprocess
import sys
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# Tests are named by their project, and optionally by the beginning of a folder or a class in it.
ALL = " ".join(folder.stem for folder in ROOT.glob("tests/*.Tests"))
# Pages have links to files, and name types.
ALWAYS = "Smoke Client.Documentation.PageTests"
# These read many pages, or compose their names.
FOR_PAGES = "Client.Documentation Deployment.Packages"
JOBS = ("Client.Jobs Quartz4 Tool.CoordinatingCron WebConsole.Browser.Jobs Cluster.Upgrading.ReleasedJob "
        "Compatibility.Released.OperatedData")
QUEUES = "WebConsole.Browser.Queues Cluster.ReleasedQueue Compatibility.Released.OperatedData"
LOCKS = "Client.Faults Client.Providers.GrainLock Client.Scheduling Tool.Coordinating WebConsole.Browser.Locks"

# A path chooses the tests of each rule that matches its beginning. Project references cannot choose: the silo references the
# client. A path without a rule chooses all tests in all modes. That includes the storage, the server, the grains and the hosting.
RULES = {
    r"docs/|bench/|\.github/|\.devcontainer/|tests/Shipped/|LICENSE$": ALWAYS,
    r"docs/develop/orleans\.md": "Client.Providers",
    r"docs/reference/options\.md": "ZooKeeperFrontend.Options Tool.Serve",
    r"deploy/|docker/|docker-compose|Dockerfile$|\.dockerignore$": "Deployment Cluster.Gateways ZooKeeperFrontend.Options",
    r"samples/": "Deployment Client.Scheduling WebConsole.Browser.HistoryFilter",
    r"src/Tool/": "Tool Compatibility.Released.ToolFile",
    r"src/Tool/(Connecting/|Output/|[^/]+$)": "Compatibility.Security Compatibility.Kerberos.KerberosClient",
    r"src/Tool/(Output|Commands/(Backups|Data))/": "Cluster.Disks.OutputFault",
    r"src/Tool/Commands/(Backups|Migrating)/": "Cluster.Ensembles.StoppedFolder Cluster.DatabaseRecovery",
    r"src/Tool/Commands/Balancing/": "Cluster.Balance ForeignClients.Drain",
    r"src/Tool/Commands/Console": "WebConsole.Http",
    r"src/Tool/Commands/Ensembles/": "Cluster.Ensembles Cluster.Joining",
    r"src/Tool/Commands/Migrating/": "Compatibility.Moving Cluster.Disks.FollowerFault",
    r"src/Tool/Commands/Operating/":
        "Cluster.Diagnosing.Cause Cluster.Diagnosing.Loopback Cluster.Ensembles.PeerReport Cluster.Sharing.Restriction "
        "Cluster.Diagnosing.SecurePort WebConsole.Http.SessionEnd WebConsole.Http.Top",
    r"src/Tool/Commands/(Past|Scheduling)/":
        "Compatibility.Released.OperatedData WebConsole.Browser.HistoryFilter WebConsole.Browser.Jobs",
    r"src/WebConsole/": "WebConsole ZooKeeperFrontend.Http",
    r"src/Migration/": "Compatibility ZooKeeperFrontend Tool Cluster.Disks",
    r"src/Client/Recipes/": "Client.Recipes Client.Curator Client.Documentation Client.Hosting",
    r"src/Client/Recipes/Jobs/": JOBS,
    r"src/Client/Recipes/Queues/": QUEUES,
    r"src/Client/Recipes/(Locks|Leadership)/": LOCKS,
    r"src/Client/Recipes/(Caches|Nodes|Partitions|Values)/": "Client.Partitions Client.Faults Client.Scheduling",
    r"src/Client/Recipes/[^/]+$": f"Client Tool {JOBS} {QUEUES} {LOCKS}",
    r"src/Client\.(DistributedLock|Quartz4?)/|src/Orleans\.Providers/|tests/Client\.Contender/": "Client Quartz4",
    r"src/Client\.Hosting/": f"Client {JOBS} {QUEUES}",
    r"src/(Embedded|Testing)/": "Client Deployment Tool",
    r"src/Orleans\.Local/": "Orleans.Local Deployment.Packages",
    r"src/Aspire\.Hosting/|tests/Deployment\.Driver/": "Deployment",
    r"src/(Consensus|Engine|Ensemble|Inspection|Protocol|Client\.Orleans)/|src/Client/(?!Recipes/)": ALL,
}


@dataclass
class Selection:
    tests: set[str] = field(default_factory=lambda: set(ALWAYS.split()))
    # The projects whose tests also run in the modes other than the ensemble.
    in_other_modes: set[str] = field(default_factory=set)


def git(root: Path, *arguments: str) -> list[str]:
    return subprocess.run(["git", *arguments], cwd=root, check=True, stdout=subprocess.PIPE, text=True).stdout.split("\0")[:-1]


def changed_paths(root: Path, commit: str) -> set[str]:
    """Includes uncommitted and untracked files, and both names of a renamed one."""
    tracked = git(root, "diff", "-z", "--name-only", "--no-renames", commit, "--")
    return {*tracked, *git(root, "ls-files", "-z", "--others", "--exclude-standard")}


def readers_of(name: str) -> set[str]:
    """Returns the classes with a file's or a folder's name in a quoted path. For a helper, it returns the helper's folder."""
    readers = set()
    for file in git(ROOT, "ls-files", "-zco", "--exclude-standard", "tests/*.Tests/*.cs", "tests/*.Tests/*.csproj"):
        if (ROOT / file).exists() and re.search(f'["/]{re.escape(name)}["/]', (ROOT / file).read_text()):
            _, project, *inner = Path(file).with_suffix("").parts
            readers.add(".".join([Path(project).stem, *(inner if file.endswith("Tests.cs") else inner[:-1][:1])]))
    return readers


def choose(paths: Iterable[str]) -> Selection:
    selection = Selection()
    names = set()
    for path in paths:
        by_rules = {test for pattern, tests in RULES.items() if re.match(pattern, path) for test in tests.split()}
        project = re.match(r"tests/([^/]+)\.Tests/", path)
        if path.endswith(".md"):
            names.add(Path(path).name)
            selection.tests.update(FOR_PAGES.split(), by_rules if path.startswith("docs/") else [])
        elif re.fullmatch(r"src/[^/]+/PublicAPI\.\w+\.txt", path):
            pass  # The build checks these lists.
        elif project and project[1] in ALL.split():
            names.add(f"{project[1]}.Tests")
            selection.tests.add(project[1])
            selection.in_other_modes.add(project[1])
        elif by_rules:
            selection.tests |= by_rules
        else:
            return Selection(set(ALL.split()), set(ALL.split()))
    selection.tests.update(*map(readers_of, names))
    return selection


def arguments_of(tests: set[str]) -> list[str]:
    arguments = []
    for project in sorted(ALL.split()):
        inner = sorted(test.removeprefix(project) for test in tests if test.startswith(f"{project}."))
        if project in tests:
            arguments.append(f"{project}:Length!=release")
        elif inner:
            names = "|".join(f"FullyQualifiedName~{project}.Tests{name}" for name in inner)
            arguments.append(f"{project}:Length!=release&({names})")
    return arguments


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--other-modes", action="store_true", help="print the tests that also run without an ensemble")
    parser.add_argument("commit")
    arguments = parser.parse_args()
    try:
        selection = choose(changed_paths(ROOT, arguments.commit))
    except subprocess.CalledProcessError:
        return 2  # git has printed the cause.
    for argument in arguments_of(selection.in_other_modes if arguments.other_modes else selection.tests):
        print(argument)
    return 0


if __name__ == "__main__":
    sys.exit(main())
