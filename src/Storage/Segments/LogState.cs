using Coordination.Storage.Folders;

namespace Coordination.Storage.Segments;

/// <summary>What a frame can store together with its rows. The first frame of each segment has it, so a start reads only the last
/// segment.</summary>
/// <param name="Raft">Null for a standalone silo.</param>
/// <param name="AllowsFounding">Whether the data may bootstrap one ensemble despite <c>--no-founding</c>. A file beside the log
/// could outlive the data or the bootstrap, and then permit a second ensemble.</param>
internal sealed record LogState(RaftRow? Raft, bool AllowsFounding)
{
    public static LogState Standalone { get; } = new(Raft: null, AllowsFounding: false);

    public static LogState Decode(ReadOnlySpan<byte> bytes)
    {
        using var fields = new BinaryReader(new MemoryStream(bytes.ToArray()));
        bool allowsFounding = fields.ReadBoolean();
        if (!fields.ReadBoolean())
            return new LogState(Raft: null, allowsFounding);
        var raft = new RaftRow(fields.ReadInt32(), fields.ReadInt64())
        {
            Term = fields.ReadInt64(),
            Vote = (fields.ReadInt32(), fields.ReadInt64()),
            Commit = fields.ReadInt64(),
            Ensemble = fields.ReadString(),
        };
        return new LogState(raft, allowsFounding);
    }

    public byte[] Encode()
    {
        using var content = new MemoryStream();
        using var fields = new BinaryWriter(content);
        fields.Write(AllowsFounding);
        fields.Write(Raft is not null);
        if (Raft is { } raft)
        {
            fields.Write(raft.Server);
            fields.Write(raft.Folder);
            fields.Write(raft.Term);
            fields.Write(raft.Vote.Server);
            fields.Write(raft.Vote.Folder);
            fields.Write(raft.Commit);
            fields.Write(raft.Ensemble);
        }
        return content.ToArray();
    }
}
