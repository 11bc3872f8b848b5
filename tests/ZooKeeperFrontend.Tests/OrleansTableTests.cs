using System.Net;
using Coordination.Grains.Subscriptions;
using Coordination.Hosting;
using Coordination.Hosting.Clustering;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Testing.Reminders;
using Microsoft.Extensions.DependencyInjection;
using Orleans;
using Orleans.Runtime;
using Orleans.Storage;

namespace Coordination.ZooKeeperFrontend.Tests;

/// <summary>The tables of Orleans in the tree of an ensemble, here of a single server.</summary>
[Trait("Length", "long")]
public sealed class OrleansTableTests(OrleansTableTests.Server server) : IClassFixture<OrleansTableTests.Server>
{
    private static readonly GrainId s_grain = GrainId.Create("job", "a/\u0001é");

    [Fact]
    public Task Reminder_table_keeps_the_rules() =>
        ReminderTableRules.CheckAsync(server.Services.GetRequiredService<IReminderTable>());

    [Fact]
    public Task Reminder_table_of_a_standalone_silo_keeps_the_rules() => ReminderTableRules.CheckAsync(new MemoryReminderTable());

    [Fact]
    public async Task Grain_state_is_written_only_by_its_last_reader()
    {
        var storage = server.Services.GetRequiredService<IGrainStorage>();
        var (one, other) = (new GrainState<SealedState>(new() { Bytes = [1] }), new GrainState<SealedState>(new()));
        await storage.WriteStateAsync("state", s_grain, one);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("state", s_grain, other));
        await storage.ReadStateAsync("state", s_grain, other);
        Assert.Equal([1], other.State!.Bytes);

        await storage.ClearStateAsync("state", s_grain, other);
        await storage.WriteStateAsync("state", s_grain, other);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("state", s_grain, one));
        await storage.ReadStateAsync("state", s_grain, one);
        Assert.Equal((true, 0), (one.RecordExists, one.State!.Bytes.Length));
    }

    [Fact]
    public async Task Membership_changes_only_from_the_version_that_was_read()
    {
        var table = server.Services.GetRequiredService<IMembershipTable>();
        var before = await table.ReadAllAsync(default);
        var self = Assert.Single(before.Members).Item1;
        Assert.Equal(SiloStatus.Active, self.Status);
        var dead = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, 1, 99), Status = SiloStatus.Dead, SiloName = self.SiloName,
            HostName = self.HostName, StartTime = DateTime.UtcNow.AddHours(-1),
        };
        Assert.True(await table.InsertRowAsync(dead, before.Version.Next(), default));
        Assert.False(await table.UpdateRowAsync(self, before.Members[0].Item2, before.Version.Next(), default));

        var after = await table.ReadAllAsync(default);
        Assert.False(await table.InsertRowAsync(dead, after.Version.Next(), default));
        Assert.Equal(
            (before.Version.Version + 1, dead.StartTime),
            (after.Version.Version, after.TryGet(dead.SiloAddress)!.Item1.IAmAliveTime));
        await table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.UtcNow, default);
        Assert.Single((await table.ReadAllAsync(default)).Members);
    }

    public sealed class Server : IAsyncLifetime
    {
        private readonly TemporaryDirectory _folder = new();
        private Hosting.RunningSilo _silo = null!;

        public IServiceProvider Services => _silo.Orleans;

        public async ValueTask InitializeAsync()
        {
            string[] arguments =
            [
                "--data-dir", _folder.Path, "--ensemble", $"1=localhost:{FreePort.Take()}", "--server-id", "1",
                "--no-founding", "false", "--election-timeout", "5000",
                "--http-port", "0", "--client-port", $"{FreePort.Take()}", "--silo-port", $"{FreePort.Take()}",
                "--gateway-port", "0", "--silo-lease", "120000",
            ];
            var values = OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration;
            _silo = await Hosting.RunningSilo.StartAsync(new SiloSetup(SiloOptionsReader.Read(values)), SiloMode.Select, default);
        }

        public async ValueTask DisposeAsync()
        {
            await _silo.DisposeAsync();
            _folder.Dispose();
        }
    }
}
