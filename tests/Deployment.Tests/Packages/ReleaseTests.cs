using System.Diagnostics;
using System.Reflection.PortableExecutable;
using System.Runtime.InteropServices;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The tool's packages of deploy/release.sh, and its Linux archive in a root without .NET and without a shell.</summary>
[Trait("Length", "release")]
[Trait("Part", "archive")]
public sealed class ReleaseTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    private string Root => _folder.Combine("root");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Package_and_archive_serve()
    {
        await UserMachine.RunAsync(
            _folder.Path,
            $"""
            unset BuildProjectReferences
            '{RepositoryRoot.Path}/deploy/release.sh' release packages chart {RuntimeInformation.RuntimeIdentifier}
            cd release
            sha256sum --check SHA256SUMS | grep -cE '(tgz|tar.gz): OK' | grep -x 2
            bash '{RepositoryRoot.Path}/tests/Deployment.Tests/Packages/release-root.sh' *.tar.gz '{Root}'
            """,
            TimeSpan.FromMinutes(40));
        await CheckToolPackagesAsync();
        await CheckArchiveAsync();
    }

    private async Task CheckToolPackagesAsync()
    {
        string platform = RuntimeInformation.RuntimeIdentifier;
        PackageTests.AssertPortable(Directory.GetFiles(_folder.Combine("release"), "Coordination.Tool.any.*").Single());
        using var machine = new UserMachine();
        await machine.RunWithNewPackagesAsync(
            _folder.Path, "dotnet tool install --tool-path tool --source release Coordination.Tool");
        string[] installed = Directory.GetFiles(_folder.Combine("tool/.store"), "*", SearchOption.AllDirectories);
        string assembly = Assert.Single(installed, static file => Path.GetFileName(file) == "coordination.dll");
        Assert.Contains($"coordination.tool.{platform}/", assembly);
        using (var image = File.OpenRead(assembly))
            Assert.NotEqual(0, new PEHeaders(image).CorHeader!.ManagedNativeHeaderDirectory.Size);
        Assert.Contains(
            "RuntimeIdentifier=\"linux-musl-x64\" Id=\"Coordination.Tool.any\"",
            await File.ReadAllTextAsync(installed.Single(static file => file.EndsWith("any/any/DotnetToolSettings.xml"))));

        int port = FreePort.Take();
        string tool = _folder.Combine("tool/coordination");
        await using var silo = new ChildProcess(new ProcessStartInfo(
            tool, ["serve", $"--client-port={port}", "--http-port=0", "--gateway-port=0", "--data-dir", _folder.Combine("data")]));
        await Wait.UntilAsync(() => silo.Output.Contains("zkCli.sh"), () => silo.Output);
        await UserMachine.RunAsync(_folder.Path, $"'{tool}' create /a --servers 127.0.0.1:{port} --timeout 60");
    }

    private async Task CheckArchiveAsync()
    {
        int port = FreePort.Take(), http = FreePort.Take();
        string[] serve = ["serve", $"--client-port={port}", $"--http-port={http}", "--gateway-port=0", "--data-dir"];
        string[] get = ["get", "/jobs/report", "--servers", $"127.0.0.1:{port}"];
        await using (var silo = new ChildProcess(InRoot([.. serve, "/data/first", .. SiloOptions.AnonymousConsole])))
        {
            await Wait.UntilAsync(() => silo.Output.Contains("zkCli.sh"), () => silo.Output);
            string program = (await DocumentationPage.ReadCodeAsync("README.md"))["python"].Single().Replace("2181", $"{port}");
            await ClientProgram.RunAsync(new("/usr/bin/python3", ["-c", program]), "python3-kazoo", Wait.Timeout);
            using var browser = new HttpClient(new SocketsHttpHandler { UseProxy = false });
            Assert.Contains("jobs", await browser.GetStringAsync($"http://127.0.0.1:{http}/"));
            await RunAsync(0, "backup", "/data/backup", "--data-dir", "/data/first");
        }
        await RunAsync(0, "verify", "/data/backup");
        await RunAsync(0, "restore", "/data/backup", "--data-dir", "/data/restored", "--wait", "0");
        await using (var silo = new ChildProcess(InRoot([.. serve, "/data/restored"])))
        {
            await Wait.UntilAsync(() => silo.Output.Contains("zkCli.sh"), () => silo.Output);
            Assert.Equal("running", (await RunAsync(0, get)).Trim());
        }

        // To the loader, this is what a system with an older glibc looks like.
        await UserMachine.RunAsync(Root, "sed -i s/GLIBC_2.28/GLIBC_2.99/ opt/coordination/libe_sqlite3.so");
        Assert.StartsWith("coordination: SQLite needs glibc 2.28", await RunAsync(1, [.. serve, "/data/new"]));
        Assert.StartsWith("coordination: SQLite needs glibc 2.28", await RunAsync(1, "backup", "-", "--data-dir", "/data/first"));
    }

    // The user has no name and no home, as in OpenShift.
    private ProcessStartInfo InRoot(string[] arguments) => new(
        "unshare",
        [
            "--mount", "sh", "-ec",
            """
            mount --bind /proc "$0/proc"; mount --rbind /dev "$0/dev"
            exec env -i "$(command -v chroot)" --userspec=1000650000:0 "$0" /opt/coordination/coordination "$@"
            """,
            Root, .. arguments,
        ]);

    private async Task<string> RunAsync(int exitCode, params string[] arguments)
    {
        var result = await ChildProcess.RunAsync(InRoot(arguments));
        Assert.True(result.ExitCode == exitCode, result.Output);
        return result.Output;
    }
}
