using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Control;

/// <summary>Asks a silo for a URL that logs in to its console with the caller's identities. The URL is empty if the silo serves no
/// console. It fails with NOAUTH unless the caller is an administrator.</summary>
internal sealed class ConsoleLinkRequest : PendingRequest<string>
{
    internal override string Name => "consoleLink";

    internal override OperationCode Operation => OperationCode.ConsoleLink;

    protected override void WriteBody(JuteBuffer buffer)
    {
    }

    protected override string Read(ErrorCode error, ref JuteReader body) => body.ReadString();
}
