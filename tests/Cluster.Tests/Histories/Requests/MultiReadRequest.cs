using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>Reads data and children of several znodes at one zxid.</summary>
internal sealed record MultiReadRequest(params IReadOnlyList<(ReadKind Kind, string Path)> Parts) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) => Response.Of(
        await client.MultiReadAsync([.. Parts.Select(ToPart)]), (response, results) => response with { Results = results });

    public override string ToString() =>
        $"multiRead {{ {string.Join("; ", Parts.Select(part => $"{part.Kind} of {part.Path}"))} }}";

    private static MultiOperation ToPart((ReadKind Kind, string Path) part) => part.Kind == ReadKind.Data
        ? MultiOperation.GetData(part.Path)
        : MultiOperation.GetChildren(part.Path);
}
