namespace Coordination.Client.Hosting;

/// <summary>Stands for the application's client until the host starts. If the application has no client, nothing else notices that,
/// so this reports it.</summary>
internal sealed class MissingConnection(ConfigurationLog log) : ISettingsConnection
{
    private const string Cause = "no host with a client has started, and the connection string Coordination is missing. "
        + "Call AddCoordinationClient or AddCoordinationOrleansClient before you add the configuration";

    private static readonly TimeSpan _timeToStart = TimeSpan.FromSeconds(10);

    public string? Problem => Cause;

    public ICoordinationClient? Client => null;

    internal static string Describe(string path) => $"cannot read the configuration at {path}: {Cause}";

    public async Task<ICoordinationClient> StartAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(_timeToStart, cancellationToken).ConfigureAwait(false);
        log.LoadFailed(Cause);
        return await new TaskCompletionSource<ICoordinationClient>().Task.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    public ValueTask DisposeAsync() => default;
}
