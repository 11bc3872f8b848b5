using System.Text;
using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Protocol;
using Coordination.Server.Activity;
using Coordination.Server.Writing;

namespace Coordination.Grains.Znodes;

/// <summary>Carries out the writes of Orleans clients.</summary>
internal sealed class GrainWriter(SiloWriter writer, TicketVerifier verifier, ActivityRecorder activity)
{
    private const int MultiHeaderLength = 9;
    private const int MemoryPerOperation = 192;
    private const int MemoryPerAclEntry = 64;

    public static CreateOperation OperationOf(byte[] path, ZnodeCreation creation) =>
        new(path, creation.Data, creation.Acl ?? [Acl.Open], (int)creation.Mode, returnsStat: true)
        {
            IsContainer = creation.Mode == CreateMode.Container,
            TimeToLive = creation.TimeToLiveMilliseconds,
        };

    /// <returns>The reply, which can be a rejection.</returns>
    /// <exception cref="TimeoutException">The outcome is unknown, or the write was not admitted in time.</exception>
    public async Task<WriteReply> WriteAsync(string path, WriteOperation operation, SessionTicket? ticket)
    {
        long length = LengthOf(operation);
        verifier.CheckLength(path, length);
        var caller = await verifier.VerifyAsync(path, ticket);
        var reply = await writer.AdmitAndWriteAsync(caller, operation, path, (int)length, OverheadOf(operation));
        var usage = new Usage(1, PayloadOf(operation), 0, reply.Error == ErrorCode.Ok ? 0 : 1);
        if (activity.IsSample(usage, out double gap))
            activity.Add(caller, null, SampledPath.Of(operation), usage, gap);
        return reply.IsUnknown
            ? throw new TimeoutException($"the ensemble has not decided the write of {path} in time; it may still be applied")
            : reply;
    }

    // Orleans does not reveal the sizes of messages, so the counted bytes are those of paths and data.
    private static int PayloadOf(WriteOperation operation) => operation switch
    {
        CreateOperation create => create.Path.Length + create.Data.Length,
        SetDataOperation set => set.Path.Length + set.Data.Length,
        DeleteOperation delete => delete.Path.Length,
        SetAclOperation setAcl => setAcl.Path.Length,
        CheckOperation check => check.Path.Length,
        _ => ((MultiOperation)operation).Operations.Sum(PayloadOf),
    };

    // The memory beside the length of the record: the objects, and the strings of the message.
    private static long OverheadOf(WriteOperation operation) => MemoryPerOperation + operation switch
    {
        MultiOperation multi => multi.Operations.Sum(OverheadOf),
        CreateOperation create => (2L * create.Path.Length) + OverheadOf(create.Acls),
        SetAclOperation setAcl => (2L * setAcl.Path.Length) + OverheadOf(setAcl.Acls),
        SetDataOperation set => 2L * set.Path.Length,
        _ => 2L * PayloadOf(operation),
    };

    private static long OverheadOf(Acl[]? acl) => LengthOf(acl) + ((long)MemoryPerAclEntry * (acl?.Length ?? 0));

    // The length of the record in ZooKeeper's protocol.
    private static long LengthOf(WriteOperation operation) => operation switch
    {
        MultiOperation multi => multi.Operations.Sum(static one => MultiHeaderLength + LengthOf(one)) + MultiHeaderLength,
        CreateOperation create => PayloadOf(create) + LengthOf(create.Acls) + (create.TimeToLive is null ? 12 : 20),
        SetAclOperation setAcl => PayloadOf(setAcl) + LengthOf(setAcl.Acls) + 8,
        _ => PayloadOf(operation) + (operation is SetDataOperation or CheckOperation { Czxid: not null } ? 12 : 8),
    };

    private static long LengthOf(Acl[]? acl) => 4 + (acl ?? []).Sum(static entry =>
        12L + Encoding.UTF8.GetByteCount(entry.Identity.Scheme ?? "") + Encoding.UTF8.GetByteCount(entry.Identity.Id ?? ""));
}
