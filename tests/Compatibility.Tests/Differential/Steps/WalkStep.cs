using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>Reads the complete tree below the sequence's root.</summary>
internal sealed record WalkStep(int Session) : Step(Session)
{
    private const int MaxDepth = 8;

    public override bool MayNotify => false;

    public override async Task PlayAsync(Side side)
    {
        if (await side.GetConnectionAsync(Session) is not { } client)
            return;
        string[] level = ["~"];
        for (int depth = 0; depth < MaxDepth && level.Length > 0; depth++)
            level = await ReadLevelAsync(side, client, level);
    }

    public override string ToString() => "walk";

    private async Task<string[]> ReadLevelAsync(Side side, RawZooKeeperClient client, string[] paths)
    {
        var below = paths.Select(path => (Path: path, Names: client.GetChildrenAsync(side.Full(path)))).ToList();
        Request[] requests =
        [
            .. paths.Select(path => new ReadRequest(Session, OperationCode.GetData, path, false)),
            .. paths.Select(path => new ReadRequest(Session, OperationCode.GetChildren2, path, false)),
            .. paths.Select(path => new GetAclRequest(Session, path)),
        ];
        var replies = requests.Select(request => (Label: request.ToString(), Reply: request.SendAsync(client, side))).ToList();
        foreach (var (label, reply) in replies)
            await side.AddReplyAsync(Session, client, label, reply);
        var children = new List<string>();
        foreach (var (path, pending) in below)
        {
            // The end of the connection was handled with the other requests.
            if (await Task.WhenAny(pending) is { IsCompletedSuccessfully: true } && (await pending).IsOk)
                children.AddRange((await pending).Value.Select(name => $"{path}/{name}"));
        }

        return [.. children.Order(StringComparer.Ordinal)];
    }
}
