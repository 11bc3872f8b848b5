using System.Security.Cryptography;
using System.Text;
using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>The ephemeral child of a job with which an instance shows its application and its class. Not thread-safe.</summary>
/// <remarks>Two instances conflict only if both differ, because a deployment can rename either one. The znode with the lower czxid
/// wins. The loser deletes its own, so that it keeps no later instance of the winner from running. The name has the hashes of both,
/// so that instances without a conflict need not read each other's znodes.</remarks>
internal sealed class InstanceNode(DistributedJob job, string application, string className)
{
    internal const string Prefix = "instance";

    private const int HashBytes = 4;
    private const int RandomDigits = 12;

    private readonly string[] _hashes = [Hash(application), Hash(className)];
    private readonly string _id = RandomNumberGenerator.GetHexString(RandomDigits, lowercase: true);
    private readonly ChangeSignal _signal = new();
    private string? _watched;
    private bool _mayExist;

    internal string Description => SchedulingRules.Shorten($"{className} of the application '{application}'");

    private ICoordinationClient Client => job.Client;

    private string Path => $"{job.Path}/{Prefix}-{_hashes[0]}-{_hashes[1]}-{_id}";

    /// <summary>Creates the znode, unless an earlier instance conflicts with this one.</summary>
    /// <returns>The conflict; null if there is none.</returns>
    internal async Task<string?> JoinAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await Attempts.PersistAsync(Client, () => JoinOnceAsync(cancellationToken), cancellationToken)
                .ConfigureAwait(false);
        }
        catch (CoordinationException exception)
        {
            // The job creates its znode again after a deletion, and it reports a missing permission itself.
            if (exception is NoNodeException)
                _signal.Notify(default);
            return null;
        }
    }

    /// <summary>Waits until the result of <see cref="JoinAsync"/> may be outdated.</summary>
    internal async Task WaitForChangeAsync(CancellationToken cancellationToken)
    {
        await _signal.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
        await Task.Delay(EntryReport.RecreationDelay, Client.TimeProvider, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Deletes the znode in the background, because the client can outlive the job.</summary>
    internal void Leave()
    {
        Unwatch();
        if (_mayExist && Client.Session is { } session)
            EphemeralNode.Abandon(EphemeralNode.ReleaseAsync(Client, Path, session));
    }

    private static string Hash(string text) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, HashBytes);

    private bool IsRival(string name) =>
        name.Split('-') is [Prefix, var ofApplication, var ofClass, _] && ofApplication != _hashes[0] && ofClass != _hashes[1];

    private async Task<string?> JoinOnceAsync(CancellationToken cancellationToken)
    {
        Unwatch();
        _signal.Reset();
        var stored = await OptionalRead.DataAsync(Client, job.Path, cancellationToken).ConfigureAwait(false);
        // The children of a znode that is no job must not change.
        if (stored is { Data.IsEmpty: false } znode && JobState.TryParse(znode.Data.Span) is null)
            return null;
        if (stored is null)
            await RecipeCreate.EnsurePathAsync(Client, job.Path, CreateOptions.Persistent, cancellationToken).ConfigureAwait(false);
        await CreateAsync(cancellationToken).ConfigureAwait(false);

        if (await FindEarlierRivalAsync(cancellationToken).ConfigureAwait(false) is not var (path, description))
        {
            await WatchAsync(Path, cancellationToken).ConfigureAwait(false);
            return null;
        }
        await Client.DeleteAsync(Path, cancellationToken: cancellationToken).ConfigureAwait(false);
        await WatchAsync(path, cancellationToken).ConfigureAwait(false);
        return $"{description} has a job with the same path; give one of them another name or root";
    }

    private async Task CreateAsync(CancellationToken cancellationToken)
    {
        var readOnly = await DerivedAcl.ForInstanceAsync(Client, job.Path, cancellationToken).ConfigureAwait(false);
        var options = CreateOptions.Ephemeral with { Acl = readOnly.Acl };
        _mayExist = true;
        try
        {
            await Client.CreateAsync(Path, Encoding.UTF8.GetBytes(Description), options, cancellationToken).ConfigureAwait(false);
        }
        catch (NodeExistsException)
        {
            // An earlier attempt was applied. If its session has ended, the watch reports the deletion.
        }
    }

    private async Task<(string Path, string Description)?> FindEarlierRivalAsync(CancellationToken cancellationToken)
    {
        var children = await Client.GetChildrenAsync(job.Path, cancellationToken).ConfigureAwait(false);
        foreach (string path in children.Names.Where(IsRival).Select(name => $"{job.Path}/{name}"))
        {
            var own = await Client.GetDataAsync(Path, cancellationToken).ConfigureAwait(false);
            var other = await OptionalRead.DataAsync(Client, path, cancellationToken).ConfigureAwait(false);
            if (other is { } rival && rival.Stat.Czxid < own.Stat.Czxid)
                return (path, SchedulingRules.Shorten(rival.Text));
        }
        return null;
    }

    private async Task WatchAsync(string path, CancellationToken cancellationToken)
    {
        _watched = path;
        if (await Client.ExistsAsync(path, _signal.Notify, cancellationToken).ConfigureAwait(false) is null)
            _signal.Notify(default);
    }

    private void Unwatch()
    {
        if (_watched is not null)
            Client.Forget(_watched, _signal.Notify);
        _watched = null;
    }
}
