using System.Collections.Concurrent;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Copies while other clients write.</summary>
[Trait("Length", "long")]
public sealed class DataConcurrencyTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo, "cp")]
    [InlineData(ServerKind.Silo, "mv")]
    [InlineData(ServerKind.ZooKeeper, "cp")]
    [InlineData(ServerKind.ZooKeeper, "mv")]
    public async Task Copy_fails_if_another_client_creates_the_destination(ServerKind server, string command)
    {
        string source = $"/racing-{command}";
        string target = $"/contested-{command}";
        await CreateAsync(servers[server], source, $"{source}/a");
        await using var other = await ConnectAsync(servers[server]);
        await using var relay = new RequestRelay(servers[server], async request =>
        {
            if (request.IsWrite(target, OperationCode.Create, OperationCode.Create2))
                await other.CreateAsync(target, "theirs"u8.ToArray());
        });
        string[] options = command == "mv" ? ["--accept-loss"] : [];
        var run = await ToolRun.RunAsync(relay.Address, [command, source, target, .. options]);
        Expect(4, run);
        Assert.Equal($"coordination: {target} exists already\n", run.Error);
        Assert.Equal($"{target} theirs\n", await ReadAsync(servers[server], target));
        Assert.Equal($"{source} {source[1..]}\n{source}/a a\n", await ReadAsync(servers[server], source));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Move_takes_an_acl_along_that_changes_meanwhile(ServerKind server)
    {
        await CreateAsync(servers[server], "/guarded", "/guarded/a", "/guarded/b");
        await using var other = await ConnectAsync(servers[server]);
        await using var relay = new RequestRelay(servers[server], async request =>
        {
            if (request.IsWrite("/guarded-copy/b", OperationCode.Create, OperationCode.Create2))
                await other.SetAclAsync("/guarded/a", [new(Permissions.Read | Permissions.Admin, "world", "anyone")]);
        });
        Expect(0, await ToolRun.RunAsync(relay.Address, "mv", "/guarded", "/guarded-copy", "--accept-loss"));
        Assert.Contains("/a a world:anyone:Read, Admin\n", await ReadAsync(servers[server], "/guarded-copy"));
        Assert.Empty(await ReadAsync(servers[server], "/guarded"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Move_that_fails_during_the_deletion_loses_no_change(ServerKind server)
    {
        await CreateAsync(servers[server], "/halved", "/halved/a", "/halved/b");
        await using var other = await ConnectAsync(servers[server]);
        await using var relay = new RequestRelay(servers[server], async request =>
        {
            if (!request.IsWrite("/halved/a", OperationCode.Delete))
                return;
            await other.SetDataAsync("/halved/b", "new"u8.ToArray());
            await other.SetAclAsync("/halved-copy/b", [new(Permissions.Read, "world", "anyone")]);
        });
        var failed = await ToolRun.RunAsync(relay.Address, "mv", "/halved", "/halved-copy", "--accept-loss");
        Expect(5, failed);
        Assert.Contains("The same command with --resume moves the rest.", failed.Error);
        Assert.Equal("/halved halved\n/halved/b new\n", await ReadAsync(servers[server], "/halved"));

        Assert.True((await other.DeleteAsync("/halved-copy/b")).IsOk);
        Expect(0, await ToolRun.RunAsync(servers[server], "mv", "/halved", "/halved-copy", "--resume", "--accept-loss"));
        Assert.Equal("/halved-copy halved\n/halved-copy/a a\n/halved-copy/b new\n", await ReadAsync(servers[server], "/halved-copy"));
        Assert.Empty(await ReadAsync(servers[server], "/halved"));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Move_fails_and_names_a_copy_whose_source_another_client_has_deleted(ServerKind server)
    {
        await CreateAsync(servers[server], "/consumed", "/consumed/a", "/consumed/b");
        await using var other = await ConnectAsync(servers[server]);
        await using var relay = new RequestRelay(servers[server], async request =>
        {
            if (request.IsWrite("/consumed-copy/b", OperationCode.Create, OperationCode.Create2))
                await other.DeleteAsync("/consumed/a");
        });
        var run = await ToolRun.RunAsync(relay.Address, "mv", "/consumed", "/consumed-copy", "--accept-loss");
        Expect(4, run);
        Assert.Contains("  /consumed-copy/a\n", run.Error);
        Assert.DoesNotContain("/consumed-copy/b", run.Error);
        Assert.Empty(await ReadAsync(servers[server], "/consumed"));
    }

    [Fact]
    public async Task Mirror_reads_current_data_from_a_read_write_server()
    {
        await CreateAsync(servers[ServerKind.ZooKeeper], "/synced", "/synced/a");
        bool allowsReadOnly = true;
        var operations = new ConcurrentQueue<OperationCode>();
        await using var relay = new RequestRelay(servers[ServerKind.ZooKeeper], request =>
        {
            if (request.IsForSession)
                allowsReadOnly = request.Frame[^1] != 0;
            else if (request.Has("/synced"))
                operations.Enqueue(request.Operation);
            return Task.CompletedTask;
        });
        string target = servers[ServerKind.Silo];
        Expect(0, await ToolRun.RunAsync(relay.Address, "mirror", "/synced", "/synced-copy", "--to", target, "--yes"));
        Assert.False(allowsReadOnly);
        Assert.Equal(OperationCode.Sync, operations.First());
    }
}
