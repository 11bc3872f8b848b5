using Coordination.Cluster.Tests.Histories.Recording;

namespace Coordination.Cluster.Tests.Histories.Requests;

/// <summary>A check, which is valid only in a multi.</summary>
internal sealed record CheckRequest(string Path, int Version) : SingleWrite(Path)
{
    public override Task<Response> SendAsync(RawZooKeeperClient client, WriteNumber? number) =>
        throw new InvalidOperationException("a check alone is no request");

    public override MultiOperation ToPart() => MultiOperation.Check(Path, Version);

    public override string ToString() => $"check {Path} version {Version}";
}
