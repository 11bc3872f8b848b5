using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

internal sealed record GetAclRequest(int Session, string Path) : Request(Session)
{
    protected override bool IsWrite => false;

    public override Task<ReceivedReply> SendAsync(RawZooKeeperClient client, Side side) => ReadAsync(
        client.GetAclAsync(side.Full(Path)),
        side,
        (content, acl) => content
            .Add($"acl= {string.Join(' ', acl.Entries.Select(entry => $"{entry.Scheme}:{entry.Id}:{(int)entry.Permissions}"))}")
            .AddStat(acl.Stat, side.NameOfSession));

    public override string ToString() => $"getACL {Path}";
}
