using Microsoft.Data.Sqlite;
using Orleans.Local.Tests.Grains;
using Orleans.Local.Tests.Hosting;
using Orleans.Runtime;

namespace Orleans.Local.Tests;

public sealed class ReminderTests : IDisposable
{
    private static readonly TimeSpan _hour = TimeSpan.FromHours(1);

    private readonly string _folder = Directory.CreateTempSubdirectory("reminders-").FullName;
    private readonly ManualTimeProvider _time = new();
    private string _name = "reminders.db";

    private string Database => Path.Combine(_folder, _name);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("reminders.db")]
    [InlineData("re m#%41é密.db")]
    public async Task A_reminder_continues_after_a_restart(string name)
    {
        _name = name;
        DateTime start = _time.GetUtcNow().UtcDateTime;
        await using (LocalHost before = await StartAsync())
        {
            IReminderGrain grain = before.Grains.GetGrain<IReminderGrain>("a/b");
            await grain.RegisterAsync("kept", _hour, 2 * _hour);
            await grain.RegisterAsync("ended", _hour, 2 * _hour);
            await grain.UnregisterAsync("ended");
        }

        await using LocalHost after = await StartAsync();
        TickStatus tick = await AdvanceToTickAsync(after, "a/b");

        Assert.InRange(tick.FirstTickTime, start + _hour, start + _hour + TimeSpan.FromMilliseconds(1));
        Assert.Equal(2 * _hour, tick.Period);
        Assert.False(await after.Grains.GetGrain<IReminderGrain>("a/b").HasAsync("ended"));
    }

    [Fact]
    public async Task Reminders_stored_by_the_first_release_continue()
    {
        DateTime first = _time.GetUtcNow().UtcDateTime - _hour;
        await ExecuteAsync(
            "create table reminder (type text not null, key text not null, name text not null, start_at integer not null, "
            + "period integer not null, primary key (type, key, name)) without rowid; pragma user_version = 1; "
            + $"insert into reminder values ('reminder', 'released', 'r', {first.Ticks}, {(2 * _hour).Ticks}), "
            + $"('removed', 'FF', 'r', {first.Ticks}, {(2 * _hour).Ticks})");

        await using (LocalHost host = await StartAsync())
        {
            Assert.True(await host.Grains.GetGrain<IReminderGrain>("released").HasAsync("r"));
            Assert.Equal(first, (await AdvanceToTickAsync(host, "released")).FirstTickTime);
        }

        // The reminder of a grain class that no longer exists stays in the file.
        Assert.Equal(2L, await ExecuteAsync("select count(*) from reminder"));
    }

    [Fact]
    public async Task A_file_of_a_later_format_is_rejected_unchanged()
    {
        await ExecuteAsync("pragma user_version = 99");
        await RequireRejectionAsync();
    }

    [Fact]
    public async Task A_damaged_file_is_rejected_unchanged()
    {
        await ExecuteAsync("create table reminder (type text); pragma user_version = 1");
        byte[] damaged = await File.ReadAllBytesAsync(Database);
        damaged.AsSpan(1000).Fill(0x5a);
        await File.WriteAllBytesAsync(Database, damaged);
        await RequireRejectionAsync();
    }

    private async Task RequireRejectionAsync()
    {
        byte[] before = await File.ReadAllBytesAsync(Database);

        var rejection = await Assert.ThrowsAsync<OrleansConfigurationException>(StartAsync);

        Assert.Contains(Database, rejection.Message);
        Assert.Equal(before, await File.ReadAllBytesAsync(Database));
    }

    private Task<LocalHost> StartAsync() => LocalHost.StartAsync(options => options.ReminderDatabasePath = Database, _time);

    // Moves the clock in steps, because the host schedules reminders in the background after its start.
    private async Task<TickStatus> AdvanceToTickAsync(LocalHost host, string key)
    {
        for (int minutes = 0; minutes < 600; minutes++)
        {
            _time.Advance(TimeSpan.FromMinutes(1));
            if (await host.Grains.GetGrain<IReminderGrain>(key).LastTickAsync() is { } tick) return tick;
        }

        throw new TimeoutException($"{key} received no reminder.");
    }

    private async Task<object?> ExecuteAsync(string sql)
    {
        SQLitePCL.Batteries_V2.Init();
        await using var connection = new SqliteConnection($"Data Source={Database};Pooling=false");
        await connection.OpenAsync();
        await using SqliteCommand command = connection.CreateCommand();
        command.CommandText = sql;
        return await command.ExecuteScalarAsync();
    }
}
