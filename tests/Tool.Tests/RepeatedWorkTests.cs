using System.Text.Json.Nodes;
using Coordination.Client;
using Coordination.Client.Recipes;
using static Coordination.Tool.Tests.PastTesting;

namespace Coordination.Tool.Tests;

/// <summary>Jobs, queues and counters that go back in time.</summary>
[Trait("Length", "long")]
public sealed class RepeatedWorkTests : IAsyncLifetime
{
    private const string Warnings = "these jobs .*:\n  /shop/payroll\n  /shop/report\n"
        + ".*these queues .*:\n  /shop/orders\n.*these counters .*:\n  /shop/invoice\n  /shop/tickets\n";

    private readonly TemporaryDirectory _files = new();
    private TestSilo _silo = null!;
    private CoordinationClient _client = null!;

    private string Backup => _files.Combine("backup");

    public async ValueTask InitializeAsync()
    {
        _silo = await BackupSilo.StartAsync();
        _client = await CoordinationClient.ConnectAsync(_silo.ConnectionString);
        foreach (string path in (string[])["/shop/payroll", "/shop/report"])
        {
            await new DistributedJob(_client, path, JobSchedule.Every(TimeSpan.FromDays(1)))
                .RunTickAsync(DateTimeOffset.UtcNow, static (_, _) => Task.CompletedTask);
        }
        await BackupSilo.RunAsync(_silo.ConnectionString, "acl", "/shop/payroll/tick-record", "ip:127.0.0.1:r");
        // Only this job has a control.
        await new DistributedJobController(_client, "/shop/report").RunNowAsync();
        await new DistributedQueue(_client, "/shop/orders", "/shop/claims").PutAsync("order"u8.ToArray());
        await new AtomicCounter(_client, "/shop/invoice").AddAsync(7);
        await DataTesting.CreateAsync(_silo.ConnectionString, "/shop/settings", "/shop/tickets", "/shop/tickets/t-0000000000");
        await BackupSilo.RunAsync(_silo.ConnectionString, "backup", Backup);
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _silo.DisposeAsync();
        _files.Dispose();
    }

    [Fact]
    public async Task Restore_names_what_can_repeat_and_pauses_the_jobs()
    {
        string[] restore = ["restore", Backup, "--wait", "0", "--data-dir"];
        Assert.Matches(Warnings, (await RunAsync(0, "", [.. restore, _files.Combine("running")])).Error);
        var paused = await RunAsync(0, "", [.. restore, _files.Combine("paused"), "--pause-jobs", "-o", "json"]);
        Assert.Equal("""["/shop/payroll","/shop/report"]""", JsonNode.Parse(paused.Text)!["jobs"]!.ToJsonString());

        await using var restored = await BackupSilo.StartInAsync(_files.Combine("paused"));
        await using var client = await CoordinationClient.ConnectAsync(restored.ConnectionString);
        Assert.Equal("ip", Assert.Single((await client.GetAclAsync("/shop/payroll/control")).Entries).Identity.Scheme);
        foreach (string path in (string[])["/shop/payroll", "/shop/report"])
        {
            var job = new DistributedJobController(client, path);
            Assert.True((await job.GetStatusAsync()).IsPaused);
            await job.ResumeAsync();
            Assert.False((await job.GetStatusAsync()).IsPaused);
        }
        const string control = "/shop/report/control";
        Assert.Equal((await _client.GetDataAsync(control)).Text, (await client.GetDataAsync(control)).Text);
    }

    [Fact]
    public async Task Undo_names_what_can_repeat_before_it_writes()
    {
        await _client.DeleteRecursiveAsync("/shop");
        string[] undo = ["undo", "/shop", "--backup", Backup, "--force", "--dry-run"];
        string notes = (await RunAsync(0, _silo.ConnectionString, undo)).Error;
        Assert.Matches(Warnings, notes);
        Assert.Contains("with the same ids", notes);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undo_keeps_the_ids_and_the_order_of_elements(bool usesBackup)
    {
        // With attempts, the delayed element would take the turn of a retry.
        var queue = new DistributedQueue(_client, "/work/queue", "/work/claims", new() { MaxAttempts = null });
        List<Guid> ids = [await queue.PutAsync(default), await queue.PutAsync(default)];
        ids.Add(await queue.PutWithPriorityAsync(default, 7));
        ids.Add(await queue.PutDelayedAsync(default, DateTimeOffset.UnixEpoch));
        string[] source = usesBackup ? ["--backup", _files.Combine("work"), "--force"] : ["--to", $"0x{_client.LastZxidSeen:x}"];
        await BackupSilo.RunAsync(_silo.ConnectionString, "backup", _files.Combine("work"));
        await _client.DeleteRecursiveAsync("/work");
        // This element gets the name of the first one.
        await queue.PutAsync(default);

        for (int undos = 0; undos < 2; undos++)
            await RunAsync(0, _silo.ConnectionString, ["undo", "/work", .. source, "--yes"]);

        ids.Insert(2, await queue.PutAsync(default));
        Assert.Equal(ids.Count, (await _client.GetChildrenAsync("/work/queue")).Names.Count);
        foreach (var id in ids)
            Assert.Equal(id, (await Wait.ForAsync(queue.TakeAsync())).Id);
    }

    [Fact]
    public async Task Undo_sets_a_job_in_the_transaction_that_replaces_its_control()
    {
        var job = new DistributedJobController(_client, "/shop/report");
        await job.PauseAsync();
        var undo = await RunAsync(0, _silo.ConnectionString, "undo", "/shop", "--backup", Backup, "--yes");
        Assert.DoesNotContain("warning", undo.Error);
        Assert.False((await job.GetStatusAsync()).IsPaused);
        var control = await _client.GetDataAsync("/shop/report/control");
        Assert.Equal(control.Stat.Czxid, (await _client.GetDataAsync("/shop/report")).Stat.Mzxid);
    }
}
