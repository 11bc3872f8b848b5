using System.Text.Json;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>Asks any silo for the busiest clients and paths of all. The response is JSON, so that it can be extended.</summary>
internal sealed class TopRequest(TopQuery query) : PendingRequest<TopReport>
{
    internal override string Name => "top";

    internal override OperationCode Operation => OperationCode.Top;

    internal override string ClientPath => query.Path;

    internal override bool IsSafeToResend => true;

    protected override void WriteBody(JuteBuffer buffer)
    {
        buffer.WriteString(query.Path);
        buffer.WriteInt((int)query.By);
        buffer.WriteInt(query.Limit);
    }

    protected override TopReport Read(ErrorCode error, ref JuteReader body) =>
        JsonSerializer.Deserialize(body.Take(body.Remaining), TopReportJson.Default.TopReport)!;
}
