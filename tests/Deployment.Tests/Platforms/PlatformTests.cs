using System.Diagnostics;
using System.Net.NetworkInformation;
using System.Security.Cryptography;
using Coordination.Client;
using Coordination.Deployment.Tests.Packages;
using static Coordination.Deployment.Tests.Platforms.PackedTool;

namespace Coordination.Deployment.Tests.Platforms;

/// <summary>The tool's package on other platforms than the one that has packed it.</summary>
[Trait("Length", "release")]
[Trait("Part", "platforms")]
[Collection(ExclusiveCollection.Name)]
public sealed class PlatformTests(PackedTool tool, ITestOutputHelper output) : IClassFixture<PackedTool>, IDisposable
{
    // No code page of a console has both alphabets.
    private const string Text = "Grüße-мир";

    private readonly TemporaryDirectory _folder = new();

    private static string Driver => BuiltProgram.Find("tests/Deployment.Driver", "Coordination.Deployment.Driver");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Package_has_portable_assemblies_and_SQLite_for_each_platform()
    {
        PackageTests.AssertPortable(tool.Package);
        string folder = Path.GetDirectoryName(tool.Assembly)!;
        foreach (string platform in (string[])["linux-x64", "linux-arm64", "osx-x64", "osx-arm64", "win-x64", "win-arm64"])
            Assert.Single(Directory.GetFiles($"{folder}/runtimes/{platform}/native", "*e_sqlite3.*"));
        Assert.False(File.Exists($"{folder}/Coordination.Silo"));
    }

    [Theory]
    [InlineData(Native)]
    [InlineData(Wine)]
    [InlineData(Arm)]
    public async Task Write_survives_a_kill_of_the_silo(string platform)
    {
        await ServeAndRunAsync(platform, "create", "/kept", Text);
        Assert.Contains(Text, await ServeAndRunAsync(platform, "get", "/kept"));
    }

    [Fact]
    public async Task Quick_storage_tests_pass_on_Windows()
    {
        string tests = BuiltProgram.Find("tests/Storage.Tests", "Coordination.Storage.Tests");
        string[] quick = ["-trait-", "Length=long", "-trait-", "Length=release", "-trait-", "Needs=PostgreSQL"];
        string results = await RunAsync(0, await tool.StartInfoAsync(Wine, tests, ["-noColor", .. quick]));
        output.WriteLine(results);
        Assert.Matches(@"Total: \d{3,}, Errors: 0, Failed: 0,", results);
        Assert.DoesNotMatch(@"\[SKIP\]\n(?! *needs Linux)", results);
    }

    [Fact]
    public async Task Console_of_Windows_shows_any_text_in_results_and_errors()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await client.EnsurePathAsync($"/texts/{Text}");
        foreach (var (path, exitCode) in new[] { ("/texts", 0), ($"/{Text}", 3) })
        {
            var start = await tool.StartInfoAsync(Wine, tool.Assembly, ["ls", path, .. Connecting(silo.ConnectionString)]);
            string command = $"stty rows 25 cols 120; wine '{string.Join("' '", start.ArgumentList)}'";
            start.ArgumentList.Clear();
            start.FileName = "script";
            start.Arguments = $"--quiet --return --command \"{command}\" /dev/null";
            Assert.Contains(Text, await RunAsync(exitCode, start));
        }
    }

    [Fact]
    public async Task Watch_on_Windows_ends_when_its_pipe_is_closed()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        string launcher = await tool.CreateLauncherAsync(Wine, tool.Assembly);
        string[] arguments = ["first-line", $"Z:{launcher}", "watch", "/", .. Connecting(silo.ConnectionString)];
        var watching = RunAsync(141, await tool.StartInfoAsync(Wine, Driver, arguments));
        while (await Task.WhenAny(watching, Task.Delay(500)) != watching)
            await client.SetDataAsync("/", "changed"u8.ToArray());
        Assert.Contains("update", await watching);
    }

    [Fact]
    public async Task Killed_lock_on_Windows_ends_the_descendants_of_its_program()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        int port = FreePort.Take();
        string launcher = await tool.CreateLauncherAsync(Wine, tool.Assembly);
        string[] program = ["cmd", "/c", $"Z:{launcher.Replace('/', '\\')}", "serve", $"--client-port={port}", "--http-port=0"];
        var start = await tool.StartInfoAsync(
            Wine, tool.Assembly, ["lock", "/lock", .. Connecting(silo.ConnectionString), "--", .. program, "--gateway-port=0"]);
        start.WorkingDirectory = _folder.Path;
        await using var holder = new ChildProcess(start);
        await Wait.UntilAsync(IsListening, MaxTime, static () => "the program has not started");

        holder.Process.Kill();

        await Wait.UntilAsync(() => !IsListening());

        bool IsListening() => IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(each => each.Port == port);
    }

    [Fact]
    public async Task Failed_restore_on_Windows_leaves_no_folder()
    {
        await using var silo = await TestSilo.StartAsync();
        await using var client = await CoordinationClient.ConnectAsync(silo.ConnectionString);
        await client.CreateAsync("/large", RandomNumberGenerator.GetBytes(500_000));
        await RunAsync(0, await tool.StartInfoAsync(Native, tool.Assembly, "backup", "whole", "--data-dir", silo.DataFolder));
        await File.WriteAllBytesAsync(_folder.Combine("cut"), (await File.ReadAllBytesAsync(_folder.Combine("whole")))[..^1000]);
        await RunAsync(1, await tool.StartInfoAsync(Wine, tool.Assembly, "restore", "cut", "--data-dir", "restored"));
        Assert.False(Directory.Exists(_folder.Combine("restored")));
        await RunAsync(
            0, await tool.StartInfoAsync(Wine, tool.Assembly, "restore", "whole", "--data-dir", "restored", "--wait", "0"));
    }

    private static string[] Connecting(string servers) => ["--servers", servers, "--timeout", "90"];

    private async Task<string> ServeAndRunAsync(string platform, params string[] command)
    {
        int port = FreePort.Take();
        // Under qemu, compiling the code of the first request outlasts the default timeout of a session.
        string[] patient = platform == Arm ? ["--tick-time=60000"] : [];
        var serve = await tool.StartInfoAsync(
            platform, tool.Assembly, ["serve", $"--client-port={port}", "--http-port=0", "--gateway-port=0", .. patient]);
        serve.WorkingDirectory = _folder.Path;
        await using var silo = new ChildProcess(serve);
        await Wait.UntilAsync(() => silo.Output.Contains("zkCli.sh") || silo.Exit.IsCompleted, MaxTime, () => silo.Output);
        Assert.False(silo.Exit.IsCompleted, silo.Output);
        string[] arguments = [.. command, .. Connecting($"127.0.0.1:{port}")];
        return await RunAsync(0, await tool.StartInfoAsync(platform, tool.Assembly, arguments));
    }

    private async Task<string> RunAsync(int exitCode, ProcessStartInfo start)
    {
        start.WorkingDirectory = _folder.Path;
        start.RedirectStandardInput = true;
        await using var program = new ChildProcess(start);
        await Wait.UntilAsync(() => program.Exit.IsCompleted, MaxTime, () => program.Output);
        Assert.True(await program.Exit == exitCode, $"{await program.Exit}: {program.Output}");
        return program.Output;
    }
}
