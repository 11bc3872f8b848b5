using Coordination.Testing.Reminders;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;

namespace Coordination.Cluster.Tests.Clustering;

/// <summary>Orleans' ADO.NET providers on the tables of a cluster.</summary>
public sealed class ProviderTests : IAsyncLifetime
{
    private const string Keeping = "keeping";
    private const string Deleting = "deleting";

    private PostgresCluster _cluster = null!;
    private IHost _host = null!;

    private string ConnectionString => $"{_cluster.Database.ConnectionString};Search Path={_cluster.Name}";

    public async ValueTask InitializeAsync()
    {
        _cluster = await PostgresCluster.StartAsync(new ClusterOptions { Silos = 1 });
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.ClearProviders();
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(FreePort.Take(), FreePort.Take());
            silo.UseAdoNetReminderService(options => (options.Invariant, options.ConnectionString) = ("Npgsql", ConnectionString));
            foreach (string storage in new[] { Keeping, Deleting })
            {
                silo.AddAdoNetGrainStorage(storage, options =>
                {
                    (options.Invariant, options.ConnectionString) = ("Npgsql", ConnectionString);
                    options.DeleteStateOnClear = storage == Deleting;
                });
            }
        });
        _host = builder.Build();
        await _host.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _host.StopAsync();
        _host.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public Task Reminder_table_keeps_the_rules() =>
        ReminderTableRules.CheckAsync(_host.Services.GetRequiredService<IReminderTable>());

    [Fact]
    public async Task Grain_state_is_stored_by_grain()
    {
        var storage = Storage(Keeping);
        var id = Guid.NewGuid();
        GrainId[] grains =
        [
            GrainId.Create("kind", "key"),
            GrainId.Create("kind", "another key"),
            GrainId.Create(GrainType.Create("kind"), GrainIdKeyExtensions.CreateIntegerKey(7)),
            GrainId.Create(GrainType.Create("kind"), GrainIdKeyExtensions.CreateIntegerKey(7, "extended")),
            GrainId.Create(GrainType.Create("kind"), GrainIdKeyExtensions.CreateGuidKey(id)),
            GrainId.Create(GrainType.Create("kind"), GrainIdKeyExtensions.CreateGuidKey(id, "extended")),
        ];
        foreach (var grain in grains)
        {
            Assert.False((await ReadAsync(storage, grain)).RecordExists);
            await storage.WriteStateAsync("kind", grain, new GrainState<GrainNotes> { State = new GrainNotes { Text = $"{grain}" } });
        }
        foreach (var grain in grains)
        {
            var read = await ReadAsync(storage, grain);
            Assert.Equal((true, $"{grain}"), (read.RecordExists, read.State!.Text));
            Assert.False((await ReadAsync(storage, grain, "another kind")).RecordExists);
        }
    }

    [Theory]
    [InlineData(Keeping)]
    [InlineData(Deleting)]
    public async Task Grain_state_is_changed_only_with_its_current_version(string name)
    {
        var storage = Storage(name);
        var grain = GrainId.Create("kind", name);
        var state = new GrainState<GrainNotes> { State = new GrainNotes { Text = "first" } };
        await storage.WriteStateAsync("kind", grain, state);
        var stale = await ReadAsync(storage, grain);
        Assert.Equal((state.ETag, "first"), (stale.ETag, stale.State!.Text));
        state.State!.Text = "second";
        await storage.WriteStateAsync("kind", grain, state);
        Assert.NotEqual(stale.ETag, state.ETag);

        var unread = new GrainState<GrainNotes> { State = new GrainNotes { Text = "unread" } };
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("kind", grain, unread));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("kind", grain, stale));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync("kind", grain, stale));
        var read = await ReadAsync(storage, grain);
        Assert.Equal((state.ETag, "second"), (read.ETag, read.State!.Text));

        await storage.ClearStateAsync("kind", grain, state);
        Assert.Null(state.State!.Text);
        var cleared = await ReadAsync(storage, grain);
        Assert.Equal((false, name == Deleting, null), (cleared.RecordExists, cleared.ETag is null, cleared.State!.Text));
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("kind", grain, read));
        cleared.State!.Text = "third";
        await storage.WriteStateAsync("kind", grain, cleared);
        Assert.Equal("third", (await ReadAsync(storage, grain)).State!.Text);
    }

    private static async Task<GrainState<GrainNotes>> ReadAsync(IGrainStorage storage, GrainId grain, string kind = "kind")
    {
        var state = new GrainState<GrainNotes>();
        await storage.ReadStateAsync(kind, grain, state);
        return state;
    }

    private IGrainStorage Storage(string name) => _host.Services.GetRequiredKeyedService<IGrainStorage>(name);
}

[GenerateSerializer]
public sealed class GrainNotes
{
    [Id(0)]
    public string? Text { get; set; }
}
