using Coordination.Engine.Checkpoint;
using Coordination.Storage.Postgres;

namespace Coordination.Storage.Tests.Postgres;

/// <summary>Databases that report that they can lose committed writes.</summary>
[Trait("Length", "long")]
public sealed class DatabaseCheckTests
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Database_without_fsync_is_used_only_if_assumed_durable()
    {
        await using var server = await PostgresServer.StartAsync();
        await server.DisableFsyncAsync();
        var rejected = await OpenUntilRejectedAsync(server);
        Assert.Contains("reports fsync=off:", rejected.Message, StringComparison.Ordinal);
        Assert.Contains("--database-assume-durable", rejected.Message, StringComparison.Ordinal);
        await using var database = await PostgresDatabase.OpenAsync(
            server.ConnectionString, "cluster", Genesis.State, Genesis.Znodes(), isAssumedDurable: true, default);
        await database.Log.AppendAsync(default, "one");
    }

    // New server processes use the setting after a moment.
    private static async Task<DatabaseException> OpenUntilRejectedAsync(PostgresServer server)
    {
        using var timeout = new CancellationTokenSource(s_timeout);
        while (true)
        {
            try
            {
                await (await PostgresDatabase.OpenAsync(
                    server.ConnectionString, "cluster", Genesis.State, Genesis.Znodes(), timeout.Token)).DisposeAsync();
            }
            catch (DatabaseException rejected)
            {
                return rejected;
            }
        }
    }
}
