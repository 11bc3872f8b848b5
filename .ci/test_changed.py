"""The choice of tests by changed paths."""
import re
import tempfile
import unittest
from pathlib import Path

from changed import ALL, ALWAYS, FOR_PAGES, ROOT, RULES, Selection, arguments_of, changed_paths, choose, git
from needs import DOWNLOADS, PACKAGES, needs_of

PROJECTS = set(ALL.split())


class ChangedTests(unittest.TestCase):
    def test_unknown_and_central_paths_choose_all_tests_in_all_modes(self) -> None:
        for path in ("new.txt", "src/ToolBox/A.cs", "tests/Gone.Tests/A.cs", "tests/Testing/Wait.cs", "Directory.Build.props",
                     ".ci/run", "src/Storage/Postgres/A.cs", "src/Server/LogGrain/A.cs"):
            self.assertEqual(Selection(PROJECTS, PROJECTS), choose(["bench/zkload.c", path]), path)

    def test_consensus_chooses_all_tests_with_an_ensemble(self) -> None:
        selection = choose(["src/Consensus/RaftNode.cs"])
        self.assertLessEqual(PROJECTS, selection.tests)
        self.assertFalse(selection.in_other_modes)

    def test_outer_parts_choose_their_tests_but_not_all_clusters(self) -> None:
        for path, tests in {
            "src/Tool/Commands/Migrating/A.cs": "Tool Compatibility.Moving",
            "src/WebConsole/Pages/A.razor": "WebConsole",
            "src/Client/Recipes/Queues/A.cs": "Client.Recipes Cluster.ReleasedQueue",
            "docs/operate/console.md": "WebConsole.Browser.PathPrefixTests",
            "docs/reference/tool.md": "Tool.DocumentationTests",
            "src/Client/README.md": "Client.Documentation",
            "src/Client/PublicAPI.Unshipped.txt": "Smoke",
            "tests/Client.Tests/Jobs/Firing/A.cs": "Client Quartz4",
        }.items():
            chosen = choose([path]).tests
            self.assertLessEqual(set(tests.split()), chosen, path)
            self.assertNotIn("Cluster", chosen, path)

    def test_changed_test_project_runs_in_all_modes(self) -> None:
        self.assertEqual({"Cluster"}, choose(["tests/Cluster.Tests/KillTests.cs"]).in_other_modes)

    def test_pages_and_recipes_need_no_kubernetes(self) -> None:
        pages = [str(page.relative_to(ROOT)) for page in ROOT.glob("docs/**/*.md")]
        for paths in (pages, ["src/Client/Recipes/Retry.cs", "src/Client/Recipes/Jobs/A.cs"]):
            self.assertNotIn("kubernetes", needs_of(choose(paths).tests, paths))

    def test_needs_follow_the_changed_paths(self) -> None:
        for path, programs in {
            "LICENSE": [],
            "bench/crowd.py": ["shellcheck", "flake8", "mypy"],
            ".github/workflows/ci.yml": ["actionlint"],
        }.items():
            self.assertEqual(programs, needs_of(choose([path]).tests, [path]), path)
        self.assertIn("kubernetes", needs_of(choose(["deploy/helm/coordination/values.yaml"]).tests, []))

    def test_whole_project_replaces_its_classes(self) -> None:
        self.assertEqual(
            ["Client:Length!=release&(FullyQualifiedName~Client.Tests.Jobs)", "Tool:Length!=release"],
            arguments_of({"Tool", "Tool.Serve", "Client.Jobs"}))

    def test_rules_name_existing_paths_and_classes(self) -> None:
        files = [file for file in git(ROOT, "ls-files", "-zco", "--exclude-standard") if (ROOT / file).exists()]
        self.assertEqual([], [pattern for pattern in RULES if not any(re.match(pattern, file) for file in files)])
        classes = [
            f"{namespace.replace('.Tests', '')}.{Path(file).stem}" for file in files if file.endswith("Tests.cs")
            for namespace in re.findall(r"^namespace (?:Coordination\.)?(.+);", (ROOT / file).read_text(), re.MULTILINE)]
        named = set(" ".join([ALWAYS, FOR_PAGES, *RULES.values(), *PACKAGES.values(), *DOWNLOADS.values()]).split()) - PROJECTS
        self.assertEqual([], [name for name in named if not any(each.startswith(name) for each in classes)])

    def test_every_kind_of_change_is_found(self) -> None:
        root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("same", "committed", "edited", "deleted", "old"):
            (root / name).write_text(name)
        (root / ".gitignore").write_text("ignored")
        commit_all(root)
        (root / "committed").write_text("other")
        commit_all(root)
        for name in ("edited", "untracked é", "ignored"):
            (root / name).write_text("other")
        (root / "deleted").unlink()
        git(root, "mv", "old", "new")
        self.assertEqual({"committed", "edited", "deleted", "old", "new", "untracked é"}, changed_paths(root, "HEAD~"))


def commit_all(root: Path) -> None:
    git(root, "init", "-q")
    git(root, "add", "--all")
    git(root, "-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--no-gpg-sign", "-qm", "Change")
