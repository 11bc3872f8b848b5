using Coordination.Consensus.Messages;
using Coordination.Protocol;

namespace Coordination.Ensemble.Health;

/// <summary>Asks any member about itself.</summary>
internal sealed record HealthRequest(Header Header) : Message(Header);

internal sealed record HealthResponse(Header Header, ServerHealth Health) : Message(Header);

/// <summary>What only a server itself knows.</summary>
/// <param name="DurableCommitIndex">The last row that is committed and on its disk.</param>
/// <param name="IsServing">Whether its silo serves clients that write.</param>
/// <param name="CanLead">Whether it also votes, has no damaged file, and its disk has room and keeps up with the log.</param>
/// <param name="Disk">The state of its disk.</param>
/// <param name="FlushTime">See <see cref="FlushTimer.Current"/>.</param>
/// <param name="Priority">Its <c>--leader-priority</c>.</param>
/// <param name="Elections">The elections since its start.</param>
/// <param name="Data">The state of its files and its tree.</param>
internal sealed record ServerHealth(
    long DurableCommitIndex, bool IsServing, bool CanLead, DiskState Disk, TimeSpan FlushTime, int Priority, long Elections,
    DataState Data)
{
    public static ServerHealth Read(ref JuteReader body) => new(
        body.ReadLong(), body.ReadBool(), body.ReadBool(), (DiskState)body.ReadByte(), new TimeSpan(body.ReadLong()),
        body.ReadInt(), body.ReadLong(), (DataState)body.ReadByte());

    public void Write(JuteBuffer buffer)
    {
        buffer.WriteLong(DurableCommitIndex);
        buffer.WriteBool(IsServing);
        buffer.WriteBool(CanLead);
        buffer.WriteByte((byte)Disk);
        buffer.WriteLong(FlushTime.Ticks);
        buffer.WriteInt(Priority);
        buffer.WriteLong(Elections);
        buffer.WriteByte((byte)Data);
    }
}

/// <summary>The numbers are part of the protocol.</summary>
internal enum DataState
{
    Intact = 0,
    Damaged = 1,

    /// <summary>The tree differs from that of another server, which may be the wrong one.</summary>
    Different = 2,
}
