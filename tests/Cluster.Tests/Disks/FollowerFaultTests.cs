using static Coordination.Testing.FileCalls;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>The file that marks the copy of a stopped ZooKeeper ensemble, with each kind of failing call.</summary>
[Trait("Length", "long")]
public sealed class FollowerFaultTests : IDisposable
{
    private readonly FaultInjection _disk = new();
    private readonly TemporaryDirectory _folder = new();
    private readonly string _server = $"127.0.0.1:{FreePort.Take()}:{FreePort.Take()}";

    private string Data => _folder.Combine("data");

    private string Following => Path.Combine(Data, "following");

    public void Dispose()
    {
        _disk.Dispose();
        _folder.Dispose();
    }

    [SiloFact]
    public async Task Follower_exits_until_it_can_store_its_servers()
    {
        (FileCalls, string)[] faults = [(Flush, Data), (Read, Following), (Write, Following), (Flush, Following)];
        foreach (var (call, path) in faults)
        {
            _disk.Fail(call, path);
            await using var failing = Follow();
            await AssertExitsAsync(failing, path);
        }
        Assert.Contains(_server, File.ReadAllText(Following));
    }

    [SiloFact]
    public async Task Failed_takeover_is_reported_and_completes_after_a_restart()
    {
        await using (var source = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = Data }))
        {
            await using var writer = await RawZooKeeperClient.ConnectAsync(source.ClientEndPoint);
            Assert.True((await writer.CreateAsync("/copied", null)).IsOk);
        }
        File.WriteAllText(Following, "");
        await using var silo = Follow();
        foreach (var (call, path) in ((FileCalls, string)[])[(Rename, Following), (Flush, Data)])
        {
            await silo.ExpectOutputAsync("  connect  ");
            _disk.Fail(call, path);
            await AssertTakeoverFailsAsync(silo, path);
            Assert.Equal(call == Rename, File.Exists(Following));
            _disk.Heal();
            silo.LaunchAgain();
        }
        await silo.WaitUntilReadyAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        Assert.True((await client.CreateAsync("/copied/later", null)).IsOk);
    }

    private SiloProcess Follow()
    {
        File.WriteAllText(_folder.Combine("zoo.cfg"), $"server.1={_server}\n");
        return SiloProcess.Launch(new SiloOptions
        {
            Program = () => ToolRun.StartInfo("", "migrate", "follow", _server[.._server.LastIndexOf(':')]),
            Arguments = ["--zoo-cfg", _folder.Combine("zoo.cfg")],
            DataDirectory = Data,
            Environment = _disk.Environment,
        });
    }

    private async Task AssertTakeoverFailsAsync(SiloProcess silo, string path)
    {
        var takeover = await ToolRun.RunAsync(silo.HostAndPort, "migrate", "takeover", "--accept-loss");
        await AssertExitsAsync(silo, path);
        Assert.Equal("", takeover.Text);
        Assert.Contains("the silo may have taken over. Repeat the command", takeover.Error);
        Assert.DoesNotContain("Took over", silo.Output);
    }

    private async Task AssertExitsAsync(SiloProcess silo, string path)
    {
        Assert.True(await silo.WaitForExitAsync(Wait.Timeout) == 1 && _disk.Hits > 0, silo.Output);
        Assert.Contains(silo.Output.Split('\n'), line => line.Contains(path) && line.Contains("Input/output error"));
    }
}
