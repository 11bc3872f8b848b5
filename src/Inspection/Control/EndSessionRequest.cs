using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>The ephemeral znodes of a session.</summary>
/// <param name="Count">Their number.</param>
/// <param name="Paths">The first of those that the caller may read.</param>
internal sealed record SessionEphemerals(int Count, IReadOnlyList<string> Paths)
{
    public byte[] Encode()
    {
        using var buffer = new JuteBuffer();
        buffer.WriteInt(Count);
        buffer.WriteInt(Paths.Count);
        foreach (string path in Paths)
            buffer.WriteString(path);
        return buffer.WrittenSpan.ToArray();
    }
}

/// <summary>Asks any silo to end a session. It fails with NOAUTH unless the caller is an administrator, with NONODE if the session
/// is not open, and with OPERATIONTIMEOUT if the outcome is unknown.</summary>
/// <param name="session">The session.</param>
/// <param name="isDryRun">Whether everything is checked, but the session stays open.</param>
internal sealed class EndSessionRequest(long session, bool isDryRun) : PendingRequest<SessionEphemerals>
{
    internal override string Name => "endSession";

    internal override OperationCode Operation => OperationCode.EndSession;

    internal override bool IsSafeToResend => isDryRun;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteLong(session);
        buffer.WriteBool(isDryRun);
    }

    protected override SessionEphemerals Read(ErrorCode error, ref JuteReader body)
    {
        int count = body.ReadInt();
        string[] paths = new string[body.ReadCount(sizeof(int))];
        for (int i = 0; i < paths.Length; i++)
            paths[i] = body.ReadString();
        return new(count, paths);
    }
}
