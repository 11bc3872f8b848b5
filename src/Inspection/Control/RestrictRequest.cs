using System.Text.Json;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>A change of a <see cref="Restriction"/>.</summary>
/// <param name="Client">The client; empty to change nothing.</param>
/// <param name="Rate">The requests per second; 0 to block.</param>
/// <param name="Seconds">The duration; 0 to lift the restriction.</param>
internal sealed record RestrictionChange(string Client = "", int Rate = 0, int Seconds = 0)
{
    /// <exception cref="MalformedRecordException">The record cannot be decoded.</exception>
    public static RestrictionChange Decode(byte[] record)
    {
        var body = new JuteReader(record);
        return new RestrictionChange(body.ReadString(), body.ReadInt(), body.ReadInt());
    }
}

/// <summary>Asks any silo to change a restriction, and to list all. It fails with NOAUTH unless the caller is an administrator, and
/// with OPERATIONTIMEOUT if the outcome is unknown.</summary>
internal sealed class RestrictRequest(RestrictionChange change) : PendingRequest<RestrictionList>
{
    internal override string Name => "restrict";

    internal override OperationCode Operation => OperationCode.Restrict;

    internal override bool IsSafeToResend => change.Client is "";

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(change.Client);
        buffer.WriteInt(change.Rate);
        buffer.WriteInt(change.Seconds);
    }

    protected override RestrictionList Read(ErrorCode error, ref JuteReader body) =>
        JsonSerializer.Deserialize(body.Take(body.Remaining), RestrictionJson.Default.RestrictionList)!;
}
