using System.Collections.Concurrent;
using System.Text;
using Coordination.Client.Hosting;
using Coordination.Client.Tests.Sessions;
using Coordination.Protocol;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Tests.Hosting;

/// <summary>Transactions, large trees and unreadable znodes in live configuration.</summary>
public sealed class LiveConfigurationTests(Servers servers) : ClientTest(servers), IDisposable
{
    private readonly string _path = NewPath();
    private readonly RecordedLog _log = new();
    private readonly ConfigurationManager _settings = new();

    private static CreateOptions Unreadable => new() { Acl = [new(Permissions.All & ~Permissions.Read, OwnIdentity)] };

    public void Dispose() => _settings.Dispose();

    [Fact]
    public async Task Transaction_is_one_reload_and_so_is_a_lost_session()
    {
        await using var network = Network(ServerKind.Silo);
        await using var client = await ConnectAsync(Options(network));
        await using var writer = await CreateAsync(ServerKind.Silo, "a", "z");
        _settings.AddCoordination(client, _path, Soon);
        var seen = new ConcurrentQueue<string>();
        using var listening = OnReload(() => seen.Enqueue($"{_settings["a"]} {_settings["z"]}"));

        await Task.WhenAll(Enumerable.Range(1, 20).Select(value => SetBothAsync(writer, value)));
        await Wait.UntilAsync(() => seen.Contains("20 20"));
        network.Refuse();
        await Task.WhenAll(Enumerable.Range(21, 5).Select(value => SetBothAsync(writer, value)));
        await SessionEnder.EndAsync(network, client.Session!);
        await Wait.UntilAsync(() => seen.Contains("25 25"));
        await writer.DeleteRecursiveAsync(_path);

        await Wait.UntilAsync(() => seen.Contains(" "));
        Assert.Equal([.. Enumerable.Range(1, 20).Select(static value => $"{value} {value}"), "25 25", " "], seen);
    }

    [Fact]
    public async Task First_load_shows_no_part_of_a_concurrent_transaction()
    {
        await using var writer = await CreateAsync(ServerKind.Silo, ["a", .. Enumerable.Range(0, 400).Select(i => $"m{i}"), "z"]);
        await using var client = await ConnectAsync(ServerKind.Silo);
        await using var writing = new Running(async stop =>
        {
            for (int value = 1; ; value++)
            {
                stop.ThrowIfCancellationRequested();
                await SetBothAsync(writer, value);
            }
        });
        for (int load = 0; load < 5; load++)
        {
            var first = new TaskCompletionSource<SettingsSnapshot>();
            var connection = new SettingsConnection(client, ownsClient: false);
            var created = new TaskCompletionSource<SettingsLoop>();
            using var loop = new SettingsLoop(
                connection, _path, new ConfigurationLog(_path, _log), () => first.TrySetResult(created.Task.Result.Keys.Current));
            created.SetResult(loop);
            var values = (await Wait.ForAsync(first.Task)).Values;
            Assert.Equal((402, values["a"]), (values.Count, values["z"]));
        }
    }

    [Fact]
    public void Work_of_loading_changing_and_listing_grows_about_linearly()
    {
        Assert.InRange(Allocated(8000) / Allocated(1000), 1, 16);

        static long Allocated(int count)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            var keys = new SettingKeys("/");
            for (int i = 0; i < count; i++)
                keys.Apply(new Dictionary<string, string?> { [$"/jobs/{i}/cron"] = "@daily" });
            Assert.Equal(count, keys.ChildrenOf("JOBS").Count(job => keys.ChildrenOf($"jobs:{job}").Single() == "cron"));
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Key_of_two_znodes_outlives_one_of_them(ServerKind kind)
    {
        await using var client = await CreateAsync(kind, "Key", "key", "last");
        _settings.AddCoordination(client, _path, Soon);
        await client.BeginTransaction().Delete($"{_path}/key").Delete($"{_path}/last").CommitAsync();
        await Wait.UntilAsync(() => _settings["last"] is null);
        Assert.Equal("0", Assert.Single(_settings.GetChildren()).Value);
    }

    [Fact]
    public async Task Names_that_differ_in_case_are_reported_and_have_one_spelling()
    {
        await using var client = await CreateAsync(ServerKind.Silo, "twin", "twin/a", "twin/b");
        _settings.AddCoordination(client, _path, Soon);
        await client.BeginTransaction().Create($"{_path}/Twin").Create($"{_path}/Twin/a", "0"u8.ToArray()).CommitAsync();
        await Wait.UntilAsync(() => _settings.GetChildren().Single().Key == "Twin");
        await client.DeleteRecursiveAsync($"{_path}/Twin");
        await Wait.UntilAsync(() => _settings.GetChildren().Single().Key == "twin");
        await client.BeginTransaction().Create($"{_path}/twin/A", "1"u8.ToArray()).Delete($"{_path}/twin/a").CommitAsync();
        await Wait.UntilAsync(() => _settings["twin:a"] == "1");
        Assert.StartsWith($"{_path}/Twin and {_path}/twin are", Assert.Single(_log.Warnings, line => line.Contains("merged")));
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Unreadable_setting_is_reported_and_keeps_its_value(ServerKind kind)
    {
        await using var client = await CreateAsync(kind, "a", "z");
        await client.CreateAsync($"{_path}/secret", "1", Unreadable);
        _settings.AddCoordination(client, _path, Soon);
        Assert.Contains(_log.Warnings, warning => warning.Contains($"Cannot read {_path}/secret of"));

        await client.BeginTransaction().Delete($"{_path}/a").Create($"{_path}/a", "1"u8.ToArray(), Unreadable)
            .Delete($"{_path}/z").CommitAsync();
        await Wait.UntilAsync(() => _settings["z"] is null);
        Assert.Equal("0", _settings["a"]);
        Assert.Contains(_log.Warnings, warning => warning.Contains($"Cannot read {_path}/a of"));
    }

    [Theory]
    [Trait("Length", "long")]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Changed_ACL_is_noticed_without_an_event(ServerKind kind)
    {
        await using var client = await CreateAsync(kind, "db", "db/host");
        _settings.AddCoordination(client, _path, Soon);
        await client.SetAclAsync($"{_path}/db", Unreadable.Acl);
        await client.SetDataAsync($"{_path}/db", "1");
        await Wait.UntilAsync(() => _log.Warnings.Any(warning => warning.Contains($"Cannot read {_path}/db of")));
        Assert.Equal(("0", "0"), (_settings["db"], _settings["db:host"]));
        await client.SetAclAsync($"{_path}/db", [new(Permissions.All, OwnIdentity)]);
        await Wait.UntilAsync(() => _settings["db"] == "1");
    }

    [Fact]
    public async Task Start_fails_without_a_server_but_not_without_the_path()
    {
        await using var network = Network(ServerKind.Silo);
        network.Refuse();
        await using var client = new CoordinationClient(Options(network));

        var failure = Assert.Throws<InvalidOperationException>(
            () => _settings.AddCoordination(client, _path, TimeSpan.FromSeconds(0.2)));
        Assert.Contains($"{_path} within 0.2 s", failure.Message);
        Assert.Contains("optional: true", failure.Message);

        network.Restore();
        using var empty = new ConfigurationManager();
        empty.AddCoordination(client, _path, Soon);
        Assert.Empty(empty.GetChildren());
    }

    [Fact]
    public async Task Value_that_cannot_be_bound_is_reported_and_the_next_one_arrives()
    {
        await using var client = await CreateAsync(ServerKind.Silo, "limit");
        _settings.AddCoordination(client, _path, Soon);
        int limit = 0;
        using var listening = OnReload(() => limit = _settings.GetValue<int>("limit"));
        await client.SetDataAsync($"{_path}/limit", "many");
        await client.SetDataAsync($"{_path}/limit", "5");
        await Wait.UntilAsync(() => limit == 5);
        Assert.Contains("'limit'", Assert.Single(_log.Warnings));
    }

    private IDisposable OnReload(Action action) => ChangeToken.OnChange(((IConfiguration)_settings).GetReloadToken, action);

    private async Task<CoordinationClient> CreateAsync(ServerKind kind, params string[] names)
    {
        var client = await ConnectAsync(Options(kind) with { LoggerFactory = _log });
        var transaction = client.BeginTransaction().Create(_path);
        foreach (string name in names)
            transaction.Create($"{_path}/{name}", "0"u8.ToArray());
        await transaction.CommitAsync();
        return client;
    }

    private async Task SetBothAsync(ICoordinationClient client, int value)
    {
        byte[] data = Encoding.UTF8.GetBytes($"{value}");
        await client.BeginTransaction().SetData($"{_path}/a", data).SetData($"{_path}/z", data).CommitAsync();
    }
}
