using Coordination.Client.Diagnostics;
using Coordination.Client.Recipes;
using Coordination.Protocol;

namespace Coordination.Client.Hosting;

/// <summary>Keeps the settings up to date until it is disposed, and then closes their connection.</summary>
internal sealed class SettingsLoop : IDisposable
{
    private readonly ISettingsConnection _connection;
    private readonly ConfigurationLog _log;
    private readonly Action _reload;
    private readonly CancellationTokenSource _closing = new();
    private readonly TaskCompletionSource _loaded = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _failures;
    private string? _reported;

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

    private static async Task FollowAsync(ICoordinationClient client, SettingsTree tree, CancellationToken cancellationToken)
    {
        if (client is CoordinationClient own)
        {
            // A read-only server has no change stream, but its tree does not change either.
            if (await own.IsServerReadOnlyAsync(cancellationToken).ConfigureAwait(false))
            {
                await tree.ReadAllAsync(cancellationToken).ConfigureAwait(false);
                tree.Publish();
            }
            if (await own.HasAsync(Extension.WatchFrom, cancellationToken).ConfigureAwait(false))
            {
                await new StreamedSettings(own, tree).FollowAsync(cancellationToken).ConfigureAwait(false);
                return;
            }
        }
        await new WatchedSettings(client, tree).FollowAsync(cancellationToken).ConfigureAwait(false);
    }

    private async Task RunAsync(string root, CancellationToken cancellationToken)
    {
        BackgroundRequests.Begin();
        await using var disposal = _connection.ConfigureAwait(false);
        try
        {
            ChrootPath.ToServer(string.Empty, root);
            var client = await _connection.StartAsync(cancellationToken).ConfigureAwait(false);
            await RepeatAsync(client, new SettingsTree(client, root, _log, Publish), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            _loaded.TrySetCanceled(cancellationToken);
        }
        catch (Exception failure) when (!Loaded.IsCompleted)
        {
            _loaded.SetException(failure);
        }
        catch (ObjectDisposedException)
        {
            // The application has disposed its client.
        }
        catch (Exception failure)
        {
            _log.LoadFailed($"{failure.Message}. The settings keep their last values until the application restarts");
        }
    }

    private async Task RepeatAsync(ICoordinationClient client, SettingsTree tree, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                await FollowAsync(client, tree, cancellationToken).ConfigureAwait(false);
            }
            catch (CoordinationException failure) when (
                Retry.IsTransient(failure) || (Loaded.IsCompleted && failure is not AuthenticationFailedException))
            {
                Report(failure);
            }
            _failures++;
            await Retry.DelayAsync(client, _failures, cancellationToken).ConfigureAwait(false);
        }
    }

    // The application's client reports lost connections and sessions.
    private void Report(CoordinationException failure)
    {
        if (failure.Message == _reported || (Retry.IsTransient(failure) && !Retry.IsRejection(failure)))
            return;
        _reported = failure.Message;
        _log.LoadFailed($"{failure.Message}; retrying");
    }

    private void Publish(IReadOnlyDictionary<string, string?> changes)
    {
        (_failures, _reported) = (0, null);
        bool hasChanged = Keys.Apply(changes, _log.Unreadable);
        if (hasChanged)
            _reload();
        _loaded.TrySetResult();
    }
}
