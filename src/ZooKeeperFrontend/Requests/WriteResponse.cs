using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Requests;

/// <summary>Writes the responses to writes.</summary>
internal static class WriteResponse
{
    // Errors of a multi as a whole, for which there are no results of its operations.
    private static bool HasNoResults(in WriteOutcome outcome) => outcome.Error is ErrorCode.SessionExpired
        or ErrorCode.SessionMoved or ErrorCode.SystemError or ErrorCode.ConnectionLoss or ErrorCode.LimitExceeded
        or ErrorCode.MarshallingError
        || (outcome.IsRepeat && outcome.Error != ErrorCode.Ok);

    /// <param name="knowsQuotaError">False for a client that may crash on QUOTAEXCEEDED, as ZooKeeper's clients before 3.7 and
    /// kazoo up to 2.9 do. It receives SYSTEMERROR instead.</param>
    public static void WriteFrame(
        JuteBuffer buffer, int xid, WriteOperation operation, in WriteOutcome outcome, bool knowsQuotaError)
    {
        var error = outcome.Error == ErrorCode.QuotaExceeded && !knowsQuotaError ? ErrorCode.SystemError : outcome.Error;
        // The header of a multi's response contains no error: its results do.
        bool isMulti = operation is MultiOperation && !HasNoResults(outcome);
        int start = ResponseFrame.Begin(buffer, xid, outcome.Zxid, isMulti ? ErrorCode.Ok : error);
        if (operation is DeleteTreeOperation && outcome.Error == ErrorCode.Ok)
            buffer.WriteInt(outcome.Results.Length);
        else if (isMulti)
            WriteMulti(buffer, (MultiOperation)operation, outcome, error);
        else if (outcome.Error == ErrorCode.Ok && !outcome.Results.IsEmpty)
            WriteResult(buffer, operation, outcome.Results[0]);
        ResponseFrame.End(buffer, start);
    }

    private static void WriteResult(JuteBuffer buffer, WriteOperation operation, in ChangeResult result)
    {
        switch (operation)
        {
            case CreateOperation create:
                buffer.WriteBuffer(result.Path.Span);
                if (create.ReturnsStat)
                    result.Stat.Write(buffer);
                break;
            case SetDataOperation or SetAclOperation:
                result.Stat.Write(buffer);
                break;
        }
    }

    private static void WriteMulti(JuteBuffer buffer, MultiOperation multi, in WriteOutcome outcome, ErrorCode failure)
    {
        int change = 0;
        for (int i = 0; i < multi.Operations.Length; i++)
        {
            var operation = multi.Operations[i];
            if (failure != ErrorCode.Ok)
            {
                var error = i < outcome.FailedOperation ? ErrorCode.Ok
                    : i == outcome.FailedOperation ? failure
                    : ErrorCode.RuntimeInconsistency;
                WriteMultiHeader(buffer, OperationCode.Error, done: false, (int)error);
                buffer.WriteInt((int)error);
                continue;
            }
            WriteMultiHeader(buffer, CodeOf(operation), done: false, 0);
            if (operation is not CheckOperation)
                WriteResult(buffer, operation, outcome.Results[change++]);
        }
        WriteMultiHeader(buffer, OperationCode.Error, done: true, -1);
    }

    /// <summary>Writes the header that precedes each result of a multi or a multiRead, and follows the last one.</summary>
    internal static void WriteMultiHeader(JuteBuffer buffer, OperationCode operation, bool done, int error)
    {
        buffer.WriteInt((int)operation);
        buffer.WriteBool(done);
        buffer.WriteInt(error);
    }

    private static OperationCode CodeOf(WriteOperation operation) => operation switch
    {
        CreateOperation { ReturnsStat: true } => OperationCode.Create2,
        CreateOperation => OperationCode.Create,
        DeleteOperation => OperationCode.Delete,
        SetDataOperation => OperationCode.SetData,
        SetAclOperation => OperationCode.SetAcl,
        CheckOperation { Czxid: not null } => OperationCode.CheckHeld,
        CheckOperation => OperationCode.Check,
        _ => throw new ArgumentException($"{operation.GetType().Name} is not allowed in a multi", nameof(operation)),
    };
}
