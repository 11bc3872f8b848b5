using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>The requests of ZooKeeper's lock recipe: create a znode, list until it is the first, delete it.</summary>
/// <remarks>Names begin with that of the client, so that it also finds the znode of a create without a response.</remarks>
internal sealed class LockRecipe(string client)
{
    public const string Root = "/h/mutex";

    private const int SuffixLength = 10;

    private bool _isQueued;
    private string? _held;

    private string Prefix => $"{Root}/{client}-";

    /// <summary>Returns the path of the first contender; null if the operation is no list of contenders, or an empty one.</summary>
    public static string? FirstOf(Operation operation) =>
        ContendersOf(operation)?.MinBy(path => path[^SuffixLength..], StringComparer.Ordinal);

    public Request Next()
    {
        if (_held is { } path)
        {
            (_held, _isQueued) = (null, false);
            return new DeleteRequest(path);
        }
        if (_isQueued)
            return new ReadRequest(ReadKind.Children, Root, Watch: false);
        _isQueued = true;
        return new CreateRequest(Prefix, "", CreateMode.EphemeralSequential);
    }

    public void Learn(Operation operation)
    {
        if (ContendersOf(operation) is not { } contenders)
            return;
        _isQueued = contenders.Any(IsOwn);
        _held = FirstOf(operation) is { } first && IsOwn(first) ? first : null;
    }

    private static IEnumerable<string>? ContendersOf(Operation operation) =>
        operation.Request is ReadRequest { Path: Root } ? operation.Response?.Children?.Select(name => $"{Root}/{name}") : null;

    private bool IsOwn(string path) => path.StartsWith(Prefix, StringComparison.Ordinal);
}
