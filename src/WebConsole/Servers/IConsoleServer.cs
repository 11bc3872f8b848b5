using Coordination.Inspection.Trees;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Servers;

/// <summary>The service that the console shows: the silo that contains it, or any ZooKeeper.</summary>
/// <remarks>All changes and most reads use a client, so ACLs apply as for any other. The remaining reads are those that a silo
/// answers faster or more completely from its memory. They apply the visitor's identities, too.</remarks>
internal interface IConsoleServer
{
    /// <summary>The name at the top of each page.</summary>
    string Name { get; }

    /// <summary>The maximum length of a request in bytes; <c>jute.maxbuffer</c>.</summary>
    int MaxRequestLength { get; }

    /// <summary>Whether the server writes the changes of the console to its audit log.</summary>
    bool AuditsChanges { get; }

    /// <summary>The history in the log; null if the console cannot read it.</summary>
    IHistorySource? History { get; }

    CoordinationClientOptions ClientOptionsFor(Visitor visitor);

    /// <summary>Whether the visitor may end sessions and restrict clients through this console.</summary>
    bool MayAdminister(ConsoleRequest request) => false;

    /// <summary>What the ACL of a znode allows the visitor; null if the znode is missing, or if this server cannot tell.</summary>
    Permissions? PermissionsOf(ConsoleRequest request, string path) => null;

    /// <summary>Returns the changes of the request's path, as <see cref="ICoordinationClient.WatchChangesAsync"/> does.</summary>
    IAsyncEnumerable<ZnodeChange> WatchChangesAsync(
        ConsoleRequest request, CoordinationClient client, long after, ChangeScope scope, CancellationToken cancellationToken) =>
        client.WatchChangesAsync(request.Path, after, scope, cancellationToken);

    /// <summary>Lists a znode and everything below it, as <see cref="TreeReader"/> does without data.</summary>
    IAsyncEnumerable<TreeZnode> ReadTreeAsync(ConsoleRequest request, string root);

    /// <summary>Lists, in order, the names of the children after a name that contain a text in any case.</summary>
    IAsyncEnumerable<string> ListChildrenAsync(ConsoleRequest request, string after, string search);

    /// <summary>Lists the sessions. Counting their ephemeral znodes can be left out, since it may need a scan.</summary>
    Task<SessionList> ReadSessionsAsync(ConsoleRequest request, bool withEphemerals);

    /// <summary>Lists the ephemeral znodes of a session.</summary>
    IAsyncEnumerable<string> ListEphemeralsAsync(ConsoleRequest request, long session);

    Task<ClusterReport> ReadClusterAsync(CancellationToken cancellationToken);

    /// <summary>Reads the figures that the servers have kept; without servers if the console cannot read them.</summary>
    Task<FigureReport> ReadFiguresAsync(int seconds, CancellationToken cancellationToken);
}
