namespace Coordination.Storage.Tests.Postgres;

/// <summary>A PostgreSQL server for all tests that do not restart or reconfigure it.</summary>
[CollectionDefinition("PostgreSQL")]
public sealed class PostgresFixture : SkippableFixture, ICollectionFixture<PostgresFixture>
{
    private PostgresServer? _server;

    public PostgresServer Server => Started(_server);

    public override ValueTask DisposeAsync() => _server?.DisposeAsync() ?? ValueTask.CompletedTask;

    protected override async Task StartAsync() => _server = await PostgresServer.StartAsync();
}
