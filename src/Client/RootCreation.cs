using Coordination.Client.Recipes;
using Coordination.Client.Requests;
using Coordination.Client.Watching;

namespace Coordination.Client;

/// <summary>Creates znodes whose paths are not relative to the client's root.</summary>
internal sealed class RootCreation(CoordinationClient client, WatchTable watches)
{
    /// <summary>Creates the root of the connection string and its parents, if they do not exist.</summary>
    internal async ValueTask EnsureAsync(CreateOptions options, CancellationToken cancellationToken)
    {
        string root = client.Chroot;
        if (root.Length == 0 || await client.ExistsAsync("/", cancellationToken).ConfigureAwait(false) is not null)
            return;
        // The parents do not get the default ACL, because other applications create their roots there.
        for (int slash = root.IndexOf('/', 1); slash > 0; slash = root.IndexOf('/', slash + 1))
            await EnsureServerPathAsync(root[..slash], options, cancellationToken).ConfigureAwait(false);
        await EnsureServerPathAsync(root, client.DefaultAcl.Apply(options), cancellationToken).ConfigureAwait(false);
    }

    // Checks first whether the znode exists, since the ACL of its parent may not allow creating it.
    private async ValueTask EnsureServerPathAsync(string path, CreateOptions options, CancellationToken cancellationToken)
    {
        var existing = client.SendAsync(ExistsRequest.Take(string.Empty, path, watches, null), cancellationToken);
        if (await existing.ConfigureAwait(false) is not null)
            return;
        await IdempotentWrite.RepeatAsync(
            client, () => client.SendAsync(CreateRequest.Take(string.Empty, path, default, options), cancellationToken).AsTask(),
            cancellationToken).ConfigureAwait(false);
    }
}
