using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Writes below parents whose ACL forbids it.</summary>
[Trait("Length", "long")]
public sealed class DataAclTests(Servers servers) : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(ServerKind.Silo, false)]
    [InlineData(ServerKind.ZooKeeper, false)]
    [InlineData(ServerKind.ZooKeeper, true)]
    [InlineData(ServerKind.ZooKeeper, true, "--digest", "ann:secret")]
    public async Task Import_creates_children_of_a_read_only_parent(ServerKind server, bool isOld, params string[] options)
    {
        string path = $"/read-only-{isOld}-{options.Length}";
        string file = _files.Combine("read-only.yaml");
        await File.WriteAllTextAsync(file, $"{path}: {{text: x, acl: [world:anyone:r]}}\n{path}/a: y\n");
        // Servers before 3.7 do not know whoAmI.
        await using var relay = new RequestRelay(servers[server], request =>
        {
            if (isOld && request.Operation == OperationCode.WhoAmI)
                request.MakeUnknown();
            return Task.CompletedTask;
        });
        Expect(0, await ToolRun.RunAsync(relay.Address, ["import", file, .. options]));
        Assert.Equal($"{path} x world:anyone:Read\n{path}/a y world:anyone:Read\n", await ReadAsync(servers[server], path));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Repeated_import_removes_the_additional_acl_entry(ServerKind server)
    {
        await using var client = await ConnectAsync(servers[server]);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/taken", [], CreateMode.Ephemeral)).IsOk);
        string file = _files.Combine("interrupted.yaml");
        await File.WriteAllTextAsync(
            file, "/stopped: {text: x, acl: [world:anyone:r]}\n/stopped/a: y\n/stopped/a/b: y\n/taken: z\n");
        var failed = await ToolRun.RunAsync(servers[server], "import", file);
        Expect(4, failed);
        Assert.Contains("have an additional entry", failed.Error);
        Assert.True((await client.DeleteAsync("/taken")).IsOk);
        Expect(0, await ToolRun.RunAsync(servers[server], "import", file));
        Assert.Equal(
            "/stopped x world:anyone:Read\n/stopped/a y world:anyone:Read\n/stopped/a/b y world:anyone:Read\n",
            await ReadAsync(servers[server], "/stopped"));
    }
}
