using Coordination.Client.Diagnostics;
using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Keeps the settings up to date until it is disposed, and then closes their connection.</summary>
internal sealed class SettingsLoop : IDisposable
{
    private readonly ISettingsConnection _connection;
    private readonly ConfigurationLog _log;
    private readonly Action _reload;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    internal SettingsLoop(ISettingsConnection connection, string root, ConfigurationLog log, Action reload)
    {
        (_connection, _log, _reload) = (connection, log, reload);
        Keys = new SettingKeys(root);
        _ = Task.Run(() => RunAsync(root, _closing.Token));
    }

    internal SettingKeys Keys { get; }

    /// <summary>Completes with the first values, or with the permanent error that prevents them.</summary>
    internal Task Loaded => _loaded.Task;

    internal string? Problem => _connection.Problem;

    public void Dispose() => _closing.Cancel();

    private async Task RunAsync(string root, CancellationToken cancellationToken)
    {
        BackgroundRequests.Begin();
        await using var disposal = _connection.ConfigureAwait(false);
        try
        {
            ChrootPath.ToServer(string.Empty, root);
            var client = await _connection.StartAsync(cancellationToken).ConfigureAwait(false);
            await FollowAsync(client, root, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            _loaded.TrySetCanceled(cancellationToken);
        }
        catch (Exception failure)
        {
            _loaded.TrySetException(failure);
        }
    }

    private async Task FollowAsync(ICoordinationClient client, string root, CancellationToken cancellationToken)
    {
        var tree = new SettingsTree(root, _log);
        var publish = HandlerQueue.Wrap<CacheUpdate>(update => Publish(tree.Apply(update)))!;
        var cache = new CacheFollower(client, root, CacheScope.Tree, new CacheOptions
        {
            WaitsForServer = true,
            Report = _log.LoadFailed,
            RereadsSiblingsOf = tree.IsSchedule,
            Calls = update => [new HandlerCall(root, () => publish(update))],
        });
        await using var disposal = cache.ConfigureAwait(false);
        await cache.StartAsync(cancellationToken).ConfigureAwait(false);
        await cache.Ended.WaitAsync(cancellationToken).ConfigureAwait(false);
    }

    private void Publish(IReadOnlyDictionary<string, string?> changes)
    {
        bool hasChanged = Keys.Apply(changes, _log.Unreadable);
        if (hasChanged)
            _reload();
        _loaded.TrySetResult();
    }
}
