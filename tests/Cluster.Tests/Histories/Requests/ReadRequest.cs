using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>Reads a znode, optionally with a one-shot watch.</summary>
internal sealed record ReadRequest(ReadKind Kind, string Path, bool Watch = false) : Request
{
    public override async Task<Response> SendAsync(RawZooKeeperClient client) => Kind switch
    {
        ReadKind.Exists => Response.Of(
            await client.ExistsAsync(Path, Watch), (response, stat) => response with { Stat = stat }),
        ReadKind.Data => Response.Of(
            await client.GetDataAsync(Path, Watch),
            (response, read) => response with { Data = read.Data, Stat = read.Stat }),
        _ => Response.Of(
            await client.GetChildren2Async(Path, Watch),
            (response, read) => response with { Children = read.Names, Stat = read.Stat }),
    };

    public override string ToString() => $"{(Watch ? "watch" : "read")} {Kind} of {Path}";
}
