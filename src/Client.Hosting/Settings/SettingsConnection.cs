namespace Coordination.Client.Hosting;

/// <summary>The connection from which live configuration reads.</summary>
internal interface ISettingsConnection : IAsyncDisposable
{
    /// <summary>Why it is not connected; null if nothing is wrong.</summary>
    string? Problem { get; }

    /// <summary>Null until <see cref="StartAsync"/> has created it.</summary>
    ICoordinationClient? Client { get; }

    /// <summary>Called once. The client need not be connected yet.</summary>
    Task<ICoordinationClient> StartAsync(CancellationToken cancellationToken);
}

/// <summary>A client that connects by itself.</summary>
internal sealed class SettingsConnection(ICoordinationClient client, bool ownsClient) : ISettingsConnection
{
    public string? Problem => client.State == SessionState.Connected
        ? null
        : (client as CoordinationClient)?.ConnectFailure ?? "No server has responded yet";

    public ICoordinationClient Client => client;

    public Task<ICoordinationClient> StartAsync(CancellationToken cancellationToken) => Task.FromResult(client);

    public ValueTask DisposeAsync() => ownsClient ? client.DisposeAsync() : default;
}
