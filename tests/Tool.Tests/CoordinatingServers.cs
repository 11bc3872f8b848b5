namespace Coordination.Tool.Tests;

/// <summary>A silo that permits all four-letter words and has an admin server.</summary>
public sealed class CoordinatingServers : IAsyncLifetime
{
    private TestSilo? _silo;

    public int AdminPort { get; } = FreePort.Take();

    public string Silo => _silo!.ConnectionString;

    public async ValueTask InitializeAsync() => _silo = await TestSilo.StartAsync(
        new TestSiloOptions { Arguments = ["--four-letter-words", "*", "--http-port", $"{AdminPort}"] });

    public async ValueTask DisposeAsync()
    {
        if (_silo is not null)
            await _silo.DisposeAsync();
    }
}
