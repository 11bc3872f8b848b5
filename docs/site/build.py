#!/usr/bin/env python3
"""Builds the manual and the API reference as a static site. A broken link fails the build."""

import argparse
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
PATTERNS = ("*.md", "docs/**/*.md", "src/README.md", "src/*/README.md", "bench/README.md")
PAGES = sorted(page for pattern in PATTERNS for page in ROOT.glob(pattern))
# Client.Quartz4 compiles the sources of Client.Quartz again, and DocFX needs unique names.
PROJECTS = sorted(
    project for project in ROOT.glob("src/*/*.csproj")
    if (project.parent / "PublicAPI.Shipped.txt").exists() and project.parent.name != "Client.Quartz4")

# Code is matched first, so that nothing in it is taken for a link.
CODE_OR_TARGET = re.compile(r"^ *```.*?^ *```$|`[^`]*`|(?<=\]\()(?P<path>[^)#:\s]+)(?=[)#])", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\[([^\]]+)\]\(([^)]+)\)")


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
    parser.add_argument("--no-build", action="store_true", help="use the libraries that are already built in Release")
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
            for project in PROJECTS:
                dotnet("build", "-c", "Release", project)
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
