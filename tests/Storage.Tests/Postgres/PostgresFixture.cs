namespace Coordination.Storage.Tests.Postgres;

/// <summary>A PostgreSQL server for all tests that do not restart or reconfigure it.</summary>
[CollectionDefinition("PostgreSQL")]
public sealed class PostgresFixture : IAsyncLifetime, ICollectionFixture<PostgresFixture>
{
    public PostgresServer Server { get; private set; } = null!;

    public async Task InitializeAsync() => Server = await PostgresServer.StartAsync();

    public Task DisposeAsync() => Server.DisposeAsync().AsTask();
}
