using System.IO.Pipelines;
using System.Net;
using System.Text.Json;
using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.History;
using Coordination.Server.Memory;
using Coordination.Storage;
using Coordination.ZooKeeperFrontend.Connections;

namespace Coordination.ZooKeeperFrontend.History;

/// <summary>Answers the searches of <c>coordination history</c>, <c>undo</c>, <c>get --at</c> and <c>watch --from</c>.</summary>
internal sealed class PastSearches(ChangeHistory history, LogTailReader tail, Replica replica, LogReadRoom room, FrontendLog log)
    : IDisposable
{
    // A result stays in memory until its client has read it.
    private const int MaxResults = 4;
    private const int MaxRequestLength = 64 << 10;
    private const int BytesPerItem = 128;
    private const int BytesPerAclEntry = 64;

    private static readonly TimeSpan _maxWait = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan _syncTimeout = TimeSpan.FromSeconds(10);

    private readonly SemaphoreSlim _results = new(MaxResults);

    /// <param name="request">A <see cref="PastRequest"/> as JSON.</param>
    /// <param name="reader">The identities to which the ACLs apply.</param>
    public ITransferSource Create(byte[] request, Identity[] reader) => new Search(this, request, reader, log);

    public void Dispose() => _results.Dispose();

    private static long BytesOf(PastResponse response)
    {
        long changes = (response.Changes ?? []).Sum(static one => BytesOf(one.Path, one.Acl, one.Before.Bytes, one.After.Bytes));
        return changes + (response.State?.Znodes ?? []).Sum(
            static one => BytesOf(one.Path, [.. one.Acl ?? [], .. one.LastAcl ?? []], one.Data));
    }

    private static long BytesOf(string path, Acl[]? acl, byte[]? data, byte[]? otherData = null) =>
        BytesPerItem + (2L * path.Length) + (data?.Length ?? 0) + (otherData?.Length ?? 0)
        + (acl ?? []).Sum(static entry => BytesPerAclEntry + (2L * (entry.Identity.Id?.Length ?? 0)));

    private async Task WriteAsync(byte[] request, Identity[] reader, Stream destination, CancellationToken cancellationToken)
    {
        bool hasRoom = await _results.WaitAsync(_maxWait, cancellationToken);
        try
        {
            var response = hasRoom
                ? await TryAnswerAsync(request, reader, cancellationToken)
                : new PastResponse { Error = "too many searches of the history are running" };
            using var lease = room.Open(Principal.Of(reader));
            lease.Adopt(BytesOf(response));
            await JsonSerializer.SerializeAsync(destination, response, PastJson.Default.PastResponse, cancellationToken);
        }
        finally
        {
            if (hasRoom)
                _results.Release();
        }
    }

    private async Task<PastResponse> TryAnswerAsync(byte[] bytes, Identity[] reader, CancellationToken cancellationToken)
    {
        try
        {
            var request = bytes.Length > MaxRequestLength ? null : JsonSerializer.Deserialize(bytes, PastJson.Default.PastRequest);
            await tail.TrySyncAsync(_syncTimeout, cancellationToken);
            var response = await AnswerAsync(request, reader, cancellationToken);
            return response with { LastZxid = replica.LastZxid, Reach = await history.ReadReachAsync(cancellationToken) };
        }
        catch (Exception e) when (e is JsonException or ArgumentException)
        {
            return new PastResponse { Error = $"the request is invalid: {e.Message}" };
        }
        catch (LogUnavailableException e)
        {
            return new PastResponse { Error = $"the log cannot be read now: {e.Message}" };
        }
    }

    private async Task<PastResponse> AnswerAsync(PastRequest? request, Identity[] reader, CancellationToken cancellationToken)
    {
        switch (request)
        {
            case { Point: { } point }:
                return new PastResponse { Place = await history.FindAsync(point, cancellationToken) };
            case { Changes: { Path: not null, Filter: not null, Before: null or { Position: >= 0, Index: >= 0 } } changes }:
                var query = new HistoryQuery(changes.Path, reader)
                {
                    IsRecursive = changes.IsRecursive,
                    Filter = changes.Filter,
                    IsGrouped = changes.IsGrouped,
                    FindsDeletionStarts = true,
                    Limit = changes.Limit,
                    Before = changes.Before,
                };
                var page = await history.ReadAsync(query, cancellationToken);
                return new PastResponse { Changes = page.Changes, Next = page.Next };
            case { State: { Path: not null, Zxid: < long.MaxValue } state }:
                return new PastResponse
                {
                    State = await history.ReadStateAsync(state.Path, state.IsRecursive, state.Zxid, reader, cancellationToken),
                };
            default:
                return new PastResponse { Error = "the request is invalid, or needs a later version of the silo" };
        }
    }

    private sealed class Search(PastSearches searches, byte[] request, Identity[] reader, FrontendLog log) : ITransferSource
    {
        public TimeSpan IdleTimeout => TimeSpan.FromSeconds(30);

        public TimeSpan MaxDuration => TimeSpan.FromMinutes(10);

        public TimeProvider Time => TimeProvider.System;

        public bool TryStart(PipeWriter destination, EndPoint? remote, CancellationToken cancellationToken)
        {
            _ = Task.Run(() => RunAsync(destination, cancellationToken), CancellationToken.None);
            return true;
        }

        public void LogFailed(Exception e, EndPoint? remote) => log.SearchFailed(e, remote);

        private async Task RunAsync(PipeWriter destination, CancellationToken cancellationToken)
        {
            Exception? failure = null;
            try
            {
                await searches.WriteAsync(request, reader, destination.AsStream(leaveOpen: true), cancellationToken);
            }
            catch (Exception e)
            {
                failure = e;
            }
            await destination.CompleteAsync(failure);
        }
    }
}
