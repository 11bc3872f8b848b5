using System.Globalization;
using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>setWatches and setWatches2.</summary>
/// <param name="Session">The session.</param>
/// <param name="Operation">The operation.</param>
/// <param name="ChangesAgo">The number of the sequence's last changes that the client has not seen; null for all changes.</param>
/// <param name="Paths">The paths of data, exist and child watches; for setWatches2, also of persistent and recursive ones. Lists
/// can be null.</param>
internal sealed record SetWatchesRequest(
    int Session, OperationCode Operation, int? ChangesAgo, IReadOnlyList<IReadOnlyList<string>?> Paths)
    : Request(Session), ISetsWatches
{
    private static readonly string[] s_names = ["data", "exist", "child", "persistent", "recursive"];

    protected override bool IsWrite => false;

    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side)
    {
        long zxid = ChangesAgo is { } ago ? side.WriteZxid(ago) : 0;
        string[]?[] paths = [.. Paths.Select(list => list?.Select(side.Full).ToArray())];
        return ReadAsync(
            Operation == OperationCode.SetWatches
                ? client.SetWatchesAsync(zxid, paths[0], paths[1], paths[2])
                : client.SetWatches2Async(zxid, paths[0], paths[1], paths[2], paths[3], paths[4]),
            side,
            static (_, _) => { });
    }

    // Data, exist and child watches are all standard watches.
    public IEnumerable<(string Path, WatchKind Kind)> Watches() =>
        Paths.SelectMany(static (list, kind) => (list ?? []).Select(path => (path, (WatchKind)Math.Max(0, kind - 2))));

    public override IEnumerable<Step> Simpler()
    {
        for (int kind = 0; kind < Paths.Count; kind++)
        {
            for (int i = 0; i < Paths[kind]?.Count; i++)
            {
                IReadOnlyList<string>?[] paths = [.. Paths];
                paths[kind] = [.. Paths[kind]!.Where((_, other) => other != i)];
                yield return this with { Paths = paths };
            }
        }
    }

    public override string ToString()
    {
        string since = ChangesAgo?.ToString(CultureInfo.InvariantCulture) ?? "all";
        string watches = string.Join(' ', Paths.Select((list, kind) =>
            $"{s_names[kind]}={(list is null ? "null" : $"[{string.Join(' ', list)}]")}"));
        return $"{Operation} {since} changes ago {watches}";
    }
}
