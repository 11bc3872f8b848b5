using Coordination.Client;
using Coordination.Protocol;
using Coordination.Server.Backups;
using Coordination.Storage.Backups;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Produces a backup: from a data folder or a database if one is given, otherwise through a server.</summary>
internal sealed class BackupSource(CommandScope scope, StoreReader? store) : IAsyncDisposable
{
    /// <summary>Reads a server that cannot write backups; null if such a server is an error.</summary>
    public Func<CoordinationClient, ClientBackup>? Fallback { get; set; }

    public static async Task<BackupSource> OpenAsync(CommandScope scope, StoreLocation location, Action<string> warn) =>
        new(scope, location.IsGiven ? await StoreFiles.OpenAsync(location, warn, scope.CancellationToken) : null);

    public Task WriteAsync(Stream destination, CancellationToken cancellationToken) => store is null
        ? DownloadAsync(destination, cancellationToken)
        : new BackupProducer(store.Log, store.OpenCheckpoint(), TimeProvider.System) { Limits = BackupLimits.None }
            .WriteAsync(destination, cancellationToken);

    public ValueTask DisposeAsync() => store?.DisposeAsync() ?? ValueTask.CompletedTask;

    private async Task DownloadAsync(Stream destination, CancellationToken cancellationToken)
    {
        if (ConnectionOptions.Root(scope.Arguments).Length > 0)
            throw new ToolException(ExitCode.Usage, "a backup contains the whole service, so --servers must have no root; use export");
        var client = await scope.ConnectAsAdministratorAsync();
        try
        {
            await client.BackupAsync(destination, cancellationToken);
        }
        catch (CoordinationException e) when (e.Code == ErrorCode.Unimplemented && Fallback is not null)
        {
            await Fallback(client).WriteAsync(destination, cancellationToken);
        }
        catch (CoordinationException e) when (Explain(e) is { } failure)
        {
            throw failure;
        }
    }

    private static ToolException? Explain(CoordinationException exception) => exception.Code switch
    {
        ErrorCode.NoAuth => new ToolException(
            ExitCode.AccessDenied, $"a backup needs the superuser, or access to the data (--data-dir): {LocalLogin.Advice}"),
        ErrorCode.SystemError => new ToolException(ExitCode.Failure, "the server cannot read its data; its log has the reason"),
        ErrorCode.LimitExceeded => new ToolException(ExitCode.Failure, "the server is writing too many backups; try again later"),
        ErrorCode.RequestTimeout => new ToolException(
            ExitCode.Failure, "the server has ended the backup because it was read too slowly; write it to a faster disk"),
        ErrorCode.ConnectionLoss when exception is ConnectionLossException { Outcome: RequestOutcome.Unknown } =>
            new ToolException(ExitCode.NoConnection, "the connection was lost before the backup was complete; repeat the command"),
        _ => null,
    };
}
