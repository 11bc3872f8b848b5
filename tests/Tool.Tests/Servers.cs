namespace Coordination.Tool.Tests;

/// <summary>Gives a test class the <see cref="SharedServers"/>. All classes run in parallel, so each test uses znodes of its
/// own.</summary>
public sealed class Servers : IAsyncLifetime
{
    private static readonly Lazy<Task<SharedServers>> s_shared = new(StartAsync);

    private SharedServers? _servers;

    public string this[ServerKind kind] => Shared[kind];

    /// <inheritdoc cref="SharedServers.Tls"/>
    public string Tls => Shared.Tls;

    /// <inheritdoc cref="SharedServers.AuthorityFile"/>
    public string AuthorityFile => Shared.AuthorityFile;

    /// <inheritdoc cref="SharedServers.TlsFiles"/>
    public (string Certificate, string Key) TlsFiles => Shared.TlsFiles;

    private SharedServers Shared => _servers ?? throw new InvalidOperationException("the servers were not started");

    public async Task InitializeAsync() => _servers = await s_shared.Value;

    public Task DisposeAsync() => Task.CompletedTask;

    private static async Task<SharedServers> StartAsync()
    {
        var servers = await SharedServers.StartAsync();
        TestRunCleanup.Add(() => servers.DisposeAsync().AsTask());
        return servers;
    }
}
