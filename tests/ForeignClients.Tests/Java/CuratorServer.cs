namespace Coordination.ForeignClients.Tests.Java;

/// <summary>The server that Curator's scenarios share, one after the other, each with paths of its own.</summary>
public sealed class CuratorServer : IAsyncLifetime
{
    private SiloProcess? _process;

    public SiloProcess Process => _process ?? throw new InvalidOperationException("the server was never started");

    public async ValueTask InitializeAsync() => _process = await SiloProcess.StartAsync();

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
    }
}
