using System.Text;
using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Grains.Znodes;
using Orleans;
using Orleans.Concurrency;

namespace Coordination.Grains;

/// <inheritdoc cref="IMultiGrain"/>
[StatelessWorker(1), CollectionAgeLimit(Minutes = 2)]
internal sealed class MultiGrain(GrainWriter writer) : Grain, IMultiGrain
{
    private const string Subject = "multi";

    public async Task<CommittedMulti> CommitAsync(ZnodeOperation[] operations, SessionTicket? ticket = null)
    {
        var multi = new MultiOperation(Array.ConvertAll(operations ?? throw Incomplete(), Convert));
        var reply = await writer.WriteAsync(Subject, multi, ticket);
        if (reply.Error != ErrorCode.Ok)
        {
            int? failed = operations.Length == 0 || reply.Error is ErrorCode.SessionExpired or ErrorCode.SessionMoved
                or ErrorCode.ConnectionLoss or ErrorCode.SystemError ? null : reply.FailedOperation;
            throw new ZnodeException(reply.Error, failed is { } index ? operations[index].Path : Subject, reply.Zxid)
            {
                FailedOperation = failed,
            };
        }
        int changes = 0;
        return new CommittedMulti(Array.ConvertAll(operations, ResultOf), reply.Zxid);

        OperationResult ResultOf(ZnodeOperation operation)
        {
            if (operation.Kind is ZnodeOperationKind.Check or ZnodeOperationKind.CheckHeld)
                return new OperationResult(operation.Path, null);
            var (path, stat) = reply.Changes[changes++];
            return new OperationResult(path, operation.Kind == ZnodeOperationKind.Set ? stat : null);
        }
    }

    private static WriteOperation Convert(ZnodeOperation? operation)
    {
        byte[] path = Encoding.UTF8.GetBytes(operation?.Path ?? throw Incomplete());
        return operation.Kind switch
        {
            ZnodeOperationKind.Create => GrainWriter.OperationOf(path, operation.Creation ?? throw Incomplete()),
            ZnodeOperationKind.Set => new SetDataOperation(path, operation.Data, operation.Version),
            ZnodeOperationKind.Delete => new DeleteOperation(path, operation.Version),
            ZnodeOperationKind.Check => new CheckOperation(path, operation.Version),
            ZnodeOperationKind.CheckHeld => new CheckOperation(path, -1) { Czxid = operation.FencingToken },
            _ => throw Incomplete(),
        };
    }

    private static ZnodeException Incomplete() => new(ErrorCode.BadArguments, Subject, "an operation is null or unknown");
}
