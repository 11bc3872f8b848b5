using System.Text.Json;
using Coordination.Engine.Requests;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Writing;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend;
using Coordination.ZooKeeperFrontend.Auditing;

namespace Coordination.Hosting.Activity;

/// <summary>Lists, sets and lifts the restrictions of clients for an administrator.</summary>
internal sealed class RestrictionControl(
    StoredRestrictions stored, LogTailReader tail, SiloWriter writer, FrontendOptions frontend, TimeProvider time,
    OperatorAudit audit) : IControlHandler
{
    private const int MaxRestrictions = 100;

    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(10);

    public IEnumerable<ControlOperation> Operations => [new(OperationCode.Restrict, ControlAccess.Administrator, AnswerAsync)];

    private async Task<(ErrorCode Error, byte[] Response)> AnswerAsync(
        byte[] request, ControlCaller caller, CancellationToken cancellationToken)
    {
        RestrictionChange change;
        try
        {
            change = RestrictionChange.Decode(request);
        }
        catch (MalformedRecordException)
        {
            return (ErrorCode.MarshallingError, []);
        }
        if (change is not { Rate: >= 0 and <= Restriction.MaxRate, Seconds: >= 0 and <= Restriction.MaxSeconds }
            || (change.Client is not "" && Restriction.ParseClient(change.Client) != change.Client))
        {
            return (ErrorCode.BadArguments, []);
        }
        var (error, list) = caller.IsPermitted ? await ChangeAsync(change, cancellationToken) : (ErrorCode.NoAuth, null);
        if (change.Client is not "")
        {
            bool? isSuccess = error == ErrorCode.OperationTimeout ? null : list is { Rejection: null };
            audit.Write(AuditLine.OfRestriction(caller.Session, change.Client, change.Rate, change.Seconds, isSuccess));
        }
        return (error, list is null ? [] : JsonSerializer.SerializeToUtf8Bytes(list, RestrictionJson.Default.RestrictionList));
    }

    private async Task<(ErrorCode, RestrictionList?)> ChangeAsync(RestrictionChange change, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_timeout);
        try
        {
            // Until the timeout, while other administrators change the znode.
            while (true)
            {
                await tail.SyncAsync(timeout.Token);
                var (current, version) = stored.Apply();
                if (change.Client is "")
                    return (ErrorCode.Ok, new RestrictionList(current));
                if (FindRejection(change, current) is { } rejection)
                    return (ErrorCode.Ok, new RestrictionList(current, rejection));
                current.RemoveAll(one => one.Client == change.Client);
                if (change.Seconds > 0)
                    current.Add(new Restriction(change.Client, change.Rate, time.GetUtcNow().AddSeconds(change.Seconds)));
                var reply = await writer.WriteAsync(Caller.Service, StoredRestrictions.WriteOf(current, version), timeout.Token);
                if (reply.Error == ErrorCode.Ok)
                    return (ErrorCode.Ok, new RestrictionList(stored.Apply().Current));
                if (reply.Error is not (ErrorCode.BadVersion or ErrorCode.NodeExists or ErrorCode.NoNode))
                    return (reply.IsUnknown ? ErrorCode.OperationTimeout : ErrorCode.SystemError, null);
            }
        }
        catch (Exception e) when (e is OperationCanceledException or LogUnavailableException or LogHistoryChangedException)
        {
            return (ErrorCode.OperationTimeout, null);
        }
    }

    private string? FindRejection(RestrictionChange change, List<Restriction> current)
    {
        bool exists = current.Exists(one => one.Client == change.Client);
        if (change.Seconds == 0)
            return exists ? null : $"{change.Client} is not restricted";
        if (frontend.Authentication.SkipsAcls)
            return "with --skip-acl, every client is the superuser, who cannot be restricted";
        if (!exists && current.Count >= MaxRestrictions)
            return $"{MaxRestrictions} clients are restricted already, which is the maximum";
        return null;
    }
}
