#!/usr/bin/env python3
"""Builds the manual, the reference of the commands and that of the API as a static site. A broken link fails the build."""

import argparse
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PATTERNS = ("*.md", "docs/**/*.md", "src/README.md", "src/*/README.md", "samples/*/README.md", "bench/README.md")
PAGES = sorted(page for pattern in PATTERNS for page in ROOT.glob(pattern))
# Client.Quartz4 compiles the sources of Client.Quartz again, and DocFX needs unique names.
PROJECTS = sorted(
    project for project in ROOT.glob("src/*/*.csproj")
    if (project.parent / "PublicAPI.Shipped.txt").exists() and project.parent.name != "Client.Quartz4")
TOOL = ROOT / "src/Tool/Coordination.Tool.csproj"
# The generated page, and the page below which the navigation lists it. Both paths begin in docs.
COMMANDS = {"name": "Commands and their options", "href": "reference/commands.md"}
TOOL_PAGE = "reference/tool.md"

# Code is matched first, so that nothing in it is taken for a link.
CODE_OR_TARGET = re.compile(r"^ *```.*?^ *```$|`[^`]*`|(?<=\]\()(?P<path>[^)#:\s]+)(?=[)#])", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\[([^\]]+)\]\(([^)]+)\)")
HELP_ROW = re.compile(r"  (\S.*?)(?:  +(.*))?")

# The name and the meaning of a command, an argument or an option.
Row = tuple[str, str]


def dotnet(*arguments: str | Path) -> None:
    # This folder has the manifest with the version of DocFX.
    if subprocess.run(["dotnet", *arguments], cwd=HERE, check=False).returncode != 0:
        sys.exit(f"error: dotnet {' '.join(map(str, arguments))} failed")


def place_of(page: Path) -> Path:
    return Path("index.md") if page == ROOT / "README.md" else page.relative_to(ROOT)


def with_site_links(page: Path, sources: str) -> str:
    """Returns the text of a page, in which the links to files outside the site lead to the repository."""
    def replace(match: re.Match[str]) -> str:
        if match["path"] is None:
            return match[0]
        target = (page.parent / match["path"]).resolve()
        if not target.exists() or not target.is_relative_to(ROOT):
            sys.exit(f"{page.relative_to(ROOT)}: error: broken link to {match['path']}")
        if target in PAGES or target.suffix in (".png", ".svg"):
            return Path(os.path.relpath(ROOT / place_of(target), page.parent)).as_posix()
        return f"{sources.rstrip('/')}/{target.relative_to(ROOT).as_posix()}"

    return CODE_OR_TARGET.sub(replace, page.read_text(encoding="utf-8"))


def navigation(index: str) -> Iterator[dict[str, object]]:
    """Makes a group of each section of the index. The first link of a line is an entry, and further ones are its children."""
    for section in index.split("\n## ")[1:]:
        title, *lines = section.splitlines()
        rows = [[{"name": name, "href": target} for name, target in LINK.findall(line)] for line in lines]
        for links in rows:
            if any(link["href"] == TOOL_PAGE for link in links):
                links.append(COMMANDS)
        yield {"name": title, "items": [{**links[0], "items": links[1:]} for links in rows if links]}


def copy_pages(folder: Path, sources: str) -> None:
    for page in PAGES:
        copy = folder / place_of(page)
        copy.parent.mkdir(parents=True, exist_ok=True)
        copy.write_text(with_site_links(page, sources), encoding="utf-8")
    shutil.copytree(ROOT / "docs/pictures", folder / "docs/pictures")
    index = (folder / "docs/README.md").read_text(encoding="utf-8")
    # JSON is valid YAML.
    (folder / "docs/toc.yml").write_text(json.dumps([{"name": "All pages", "href": "README.md"}, *navigation(index)]))
    (folder / "toc.yml").write_text(json.dumps([
        {"name": "Manual", "href": "docs/"},
        {"name": ".NET API", "href": "api/", "topicUid": "Coordination.Client"},
    ]))


def read_help(tool: Path, *command: str) -> dict[str, list[Row]]:
    """Returns the sections of a command's --help, by their titles."""
    run = subprocess.run(["dotnet", tool, *command, "--help"], stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if run.returncode != 0:
        sys.exit(f"error: coordination {' '.join([*command, '--help'])} failed")
    sections: dict[str, list[Row]] = {}
    rows: list[Row] = []
    for line in run.stdout.splitlines():
        if row := HELP_ROW.fullmatch(line.rstrip()):
            rows.append((row[1], row[2] or ""))
        elif line.endswith(":"):
            rows = sections[line[:-1]] = []
    return sections


def escape(text: str) -> str:
    return re.sub(r"[*<\\|@$_\[]", r"\\\g<0>", text)


def describe_command(tool: Path, common: set[str], *command: str) -> Iterator[str]:
    """Yields the paragraphs of a command or its subcommands, without the options whose meaning is in `common`."""
    sections = read_help(tool, *command)
    if "Commands" in sections:
        for name, _ in sections["Commands"]:
            yield from describe_command(tool, common, *command, name.split()[0])
        return
    yield f"### {' '.join(command)}"
    yield escape(sections["Description"][0][0])
    if rows := [*sections.get("Arguments", []), *(row for row in sections["Options"] if row[1] not in common)]:
        yield format_rows(rows)
    if lines := sections.get("JSON output"):
        yield "**JSON output:** " + escape(" ".join(line for line, _ in lines))


def format_rows(rows: list[Row]) -> str:
    # A table's code span would show the backslash of an escaped bar.
    lines = [f"| <code>{html.escape(name).replace('|', '&#124;')}</code> | {escape(meaning)} |" for name, meaning in rows]
    return "\n".join(["| argument or option | meaning |", "|---|---|", *lines])


def describe_commands() -> Iterator[str]:
    """Yields the paragraphs of the page that has the help of the built tool."""
    tool = next(TOOL.parent.glob("bin/Release/*/coordination.dll"), None)
    if tool is None:
        sys.exit(f"error: {TOOL.relative_to(ROOT)} is not built in Release; omit --no-build")
    *groups, (common_title, common) = read_help(tool).items()
    yield f"# {COMMANDS['name']}"
    yield ("This page is generated from `coordination COMMAND --help`. [The command-line tool](tool.md) has examples and the exit "
           "codes. `serve` has [the options of a silo](options.md).")
    yield f"## {common_title}"
    yield format_rows(common)
    for title, commands in groups:
        yield f"## {title}"
        for name, _ in commands:
            if name != "serve":
                yield from describe_command(tool, {meaning for _, meaning in common}, name)


def write_commands(folder: Path) -> None:
    (folder / "docs" / COMMANDS["href"]).write_text("\n\n".join(describe_commands()) + "\n", encoding="utf-8")


def references_of(project: Path) -> Iterator[Path]:
    """Lists the assemblies of a project's packages, which the build of a library does not copy to its output."""
    assets = json.loads((project.parent / "obj/project.assets.json").read_text(encoding="utf-8"))
    for name, library in next(iter(assets["targets"].values())).items():
        for file in library.get("runtime", []):
            candidates = (Path(cache, assets["libraries"][name]["path"], file) for cache in assets["packageFolders"])
            yield from (path for path in candidates if path.suffix == ".dll" and path.exists())


def copy_assemblies(folder: Path) -> None:
    """Puts the libraries into one folder with their references, where DocFX looks for those."""
    folder.mkdir()
    files: dict[str, Path] = {}
    for project in PROJECTS:
        assembly = next(project.parent.glob(f"bin/Release/*/{project.stem}.dll"), None)
        if assembly is None:
            sys.exit(f"error: {project.relative_to(ROOT)} is not built in Release; omit --no-build")
        for reference in [*assembly.parent.glob("*.dll"), *references_of(project)]:
            files.setdefault(reference.name, reference)
        files[assembly.name] = assembly
    for file in files.values():
        shutil.copy(file, folder)
        if file.with_suffix(".xml").exists():
            shutil.copy(file.with_suffix(".xml"), folder)


def copy_settings(folder: Path) -> None:
    shutil.copytree(HERE, folder, dirs_exist_ok=True)
    settings = json.loads((HERE / "docfx.json").read_text(encoding="utf-8"))
    settings["metadata"][0]["src"] = [{"files": [f"assemblies/{project.stem}.dll" for project in PROJECTS]}]
    (folder / "docfx.json").write_text(json.dumps(settings))


def separate_type_arguments(search_index: Path) -> None:
    """Lets a search for Name find Name<T>, which DocFX takes for one word."""
    pages = json.loads(search_index.read_text(encoding="utf-8"))
    for page in pages.values():
        page["summary"] = re.sub(r"(?<=\w)<", " <", page.get("summary", ""))
    search_index.write_text(json.dumps(pages))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("output", type=Path, help="a new folder for the site")
    parser.add_argument("--sources", required=True, metavar="URL", help="the address below which the repository's files are shown")
    parser.add_argument("--no-build", action="store_true", help="use the libraries and the tool that are built in Release")
    options = parser.parse_args()
    if not re.fullmatch(r"https?://[^\s()]+", options.sources):
        parser.error("--sources needs an address such as https://example.org/coordination/blob/main")
    if options.output.exists():
        parser.error(f"{options.output} exists already; delete it, or name a new folder")

    with tempfile.TemporaryDirectory() as temporary:
        work = Path(temporary)
        copy_settings(work)
        copy_pages(work / "pages", options.sources)
        if not options.no_build:
            for project in [*PROJECTS, TOOL]:
                dotnet("build", "-c", "Release", project)
        write_commands(work / "pages")
        copy_assemblies(work / "assemblies")
        dotnet("tool", "restore")
        # The compiler has checked the XML comments. DocFX also warns about valid ones that override a part of <inheritdoc>.
        dotnet("docfx", "metadata", work / "docfx.json")
        dotnet("docfx", "build", work / "docfx.json", "--warningsAsErrors")
        separate_type_arguments(work / "site/index.json")
        shutil.copytree(work / "site", options.output)
    print(f"The site is in {options.output}.")


if __name__ == "__main__":
    main()
