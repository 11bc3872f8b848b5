using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A server with a damaged row in its log reports the damage, stops and does not change the log.</summary>
[Trait("Length", "long")]
public sealed partial class DamagedLogTests : IDisposable
{
    private const int Znodes = 200;
    private static readonly TimeSpan s_stopTimeout = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory _data = new();
    private readonly TemporaryDirectory _earlier = new();
    private readonly byte[][] _values =
        [.. Enumerable.Range(0, Znodes).Select(_ => RandomNumberGenerator.GetBytes(1000))];

    [SiloFact(Timeout = 240_000)]
    public async Task Damaged_row_stops_the_server_and_is_not_changed()
    {
        var options = new SiloOptions { DataDirectory = _data.Path };
        await using var server = await SiloProcess.StartAsync(options);
        await server.TerminateAsync(s_stopTimeout);
        CopyCheckpoint(_data, _earlier);
        await server.StartAgainAsync();
        await WriteAsync(server);
        await server.TerminateAsync(s_stopTimeout);

        // With its first checkpoint, the server has to read every row. This start succeeds, so the older checkpoint is not the
        // cause of the later error.
        CopyCheckpoint(_earlier, _data);
        await server.StartAgainAsync();
        await VerifyAsync(server);
        await server.TerminateAsync(s_stopTimeout);

        CopyCheckpoint(_earlier, _data);
        string segment = DataFiles.DamageLog(_data.Path, _values[Znodes / 2]);
        byte[] damaged = await File.ReadAllBytesAsync(segment);
        server.LaunchAgain();
        int exitCode = await server.WaitForExitAsync(s_stopTimeout);
        Assert.True(exitCode is > 0 and < 128, $"the server exited with {exitCode}:\n{server.Output}");
        byte[] left = await File.ReadAllBytesAsync(segment);
        Assert.True(damaged.SequenceEqual(left), "the server changed the damaged log");
        string[] lines = server.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.True(lines.Count(line => DamageMessage().IsMatch(line)) == 1, $"not one clear line:\n{server.Output}");
        Assert.DoesNotContain(lines, line => line.StartsWith("   at ", StringComparison.Ordinal));

        // The result is the same on the next start.
        server.LaunchAgain();
        Assert.Equal(exitCode, await server.WaitForExitAsync(s_stopTimeout));

        await SaveAsAdvisedAsync(server.Output);
    }

    public void Dispose()
    {
        _data.Dispose();
        _earlier.Dispose();
    }

    // The message names the file and the damage.
    [GeneratedRegex(@"\.segment: the row at position \d+ is corrupt")]
    private static partial Regex DamageMessage();

    [GeneratedRegex("'coordination (backup .*?)' saves what is intact")]
    private static partial Regex Advice();

    private static void CopyCheckpoint(TemporaryDirectory from, TemporaryDirectory to)
    {
        foreach (string file in Directory.EnumerateFiles(to.Path, "checkpoint.db*"))
            File.Delete(file);
        foreach (string file in Directory.EnumerateFiles(from.Path, "checkpoint.db*"))
            File.Copy(file, to.Combine(Path.GetFileName(file)));
    }

    private async Task WriteAsync(SiloProcess server)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        // Sequential writes, so that each has its own row.
        for (int i = 0; i < Znodes; i++)
            Assert.Equal(ErrorCode.Ok, (await client.CreateAsync($"/znode-{i}", _values[i])).Error);
        await client.CloseSessionAsync();
    }

    private async Task SaveAsAdvisedAsync(string output)
    {
        using var files = new TemporaryDirectory();
        var (backup, restored) = (files.Combine("backup"), files.Combine("restored"));
        Assert.Matches(Advice(), output);
        string[] advised = Advice().Match(output).Groups[1].Value.Split(' ');
        string[] save = [.. advised.Select(word => word switch { "FILE" => backup, "DIR" => _data.Path, _ => word })];
        foreach (string[] command in (string[][])[save, ["restore", backup, "--data-dir", restored, "--wait", "0"]])
        {
            var run = await ToolRun.RunAsync(servers: "", command);
            Assert.True(run.ExitCode == 0, run.Error);
        }
        await using var server = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = restored });
        await VerifyAsync(server, Znodes / 2);
    }

    private async Task VerifyAsync(SiloProcess server, int count = Znodes)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(server.ClientEndPoint);
        for (int i = 0; i < count; i++)
            Assert.Equal(_values[i], (await client.GetDataAsync($"/znode-{i}")).Value.Data);
        await client.CloseSessionAsync();
    }
}
