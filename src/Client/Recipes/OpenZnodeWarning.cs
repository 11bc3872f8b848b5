using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Coordination.Protocol;
using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Warns once for each client whose recipes create open znodes below a protected one. ACLs are not inherited, so the
/// protection is less than its owner may expect.</summary>
internal sealed class OpenZnodeWarning
{
    // An application can have a lock for each of its customers. Its first paths must suffice.
    private const int MaxChecked = 256;
    private const Permissions Usage = Permissions.All & ~Permissions.Admin;

    private static readonly ConditionalWeakTable<ICoordinationClient, OpenZnodeWarning> s_byClient = [];

    private readonly ConcurrentDictionary<string, bool> _checked = new(StringComparer.Ordinal);
    private int _checks;
    private bool _hasWarned;

    /// <summary>Checks an existing znode and its parents up to the client's root, in the background and once for each.</summary>
    /// <param name="client">The client.</param>
    /// <param name="parent">The znode below which a recipe creates others without an explicit ACL.</param>
    internal static void Check(ICoordinationClient client, string parent)
    {
        if (client is CoordinationClient { DefaultAcl.IsSet: false, LoggerFactory: not null }
            && RecipeLog.Of(client).Logger.IsEnabled(LogLevel.Warning))
        {
            _ = s_byClient.GetValue(client, static _ => new OpenZnodeWarning()).CheckAsync(client, parent);
        }
    }

    /// <summary>Checks the parents of a znode that a recipe creates.</summary>
    internal static void CheckParentOf(ICoordinationClient client, string path) => Check(client, ParentOf(path));

    private static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    private static async Task<bool> IsProtectedAsync(ICoordinationClient client, string path)
    {
        try
        {
            var acl = (await client.GetAclAsync(path).ConfigureAwait(false)).Entries;
            return !acl.Any(static entry => entry.Identity == Identity.Anyone && entry.Permissions.HasFlag(Usage));
        }
        catch (Exception failure) when (failure is CoordinationException or ObjectDisposedException)
        {
            // The recipe reports the errors of its own requests.
            return failure is AccessDeniedException;
        }
    }

    private async Task CheckAsync(ICoordinationClient client, string parent)
    {
        for (string path = parent; !_hasWarned && _checks < MaxChecked; path = ParentOf(path))
        {
            bool isNew = _checked.TryAdd(path, true);
            if (!isNew)
                return;
            Interlocked.Increment(ref _checks);
            if (!await IsProtectedAsync(client, path).ConfigureAwait(false))
                continue;
            bool hadWarned = Interlocked.Exchange(ref _hasWarned, true);
            if (!hadWarned)
                RecipeLog.Of(client).CreatesOpenZnodes(parent, path);
        }
    }
}
