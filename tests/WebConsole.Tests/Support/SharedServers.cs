using System.Security.Cryptography.X509Certificates;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>The servers and the browser of all tests. Each starts when a test first needs it. The tests run one at a
/// time.</summary>
public sealed class SharedServers : IAsyncLifetime
{
    public const string Name = "servers";

    private readonly Dictionary<ServerKind, ConsoleUnderTest> _consoles = [];
    private Chromium? _chromium;

    public async Task<ConsoleUnderTest> GetAsync(ServerKind kind = ServerKind.Silo) =>
        _consoles.GetValueOrDefault(kind) ?? (_consoles[kind] = await ConsoleUnderTest.StartAsync(kind));

    public async Task<Tab> OpenAsync(Uri url, X509Certificate2? certificate = null) =>
        await (_chromium ??= await Chromium.StartAsync()).OpenAsync(url, certificate);

    /// <summary>Opens a window with its own cookies.</summary>
    public async Task<Tab> OpenAsync(ConsoleUnderTest console, string? user = null)
    {
        var tab = await OpenAsync(console.Url);
        if (user is not null)
            await tab.LogInAsync(user);
        return tab;
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_chromium is not null)
            await _chromium.DisposeAsync();
        foreach (var console in _consoles.Values)
            await console.DisposeAsync();
    }
}

[CollectionDefinition(SharedServers.Name)]
public sealed class SharedServersCollection : ICollectionFixture<SharedServers>;
