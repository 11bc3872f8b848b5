using System.Diagnostics;
using System.Net;
using System.Runtime.CompilerServices;
using Coordination.Engine.Requests;
using Coordination.Protocol;
using Coordination.Server.Activity;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Requests;

namespace Coordination.ZooKeeperFrontend.Activity;

/// <summary>Passes samples of a connection's requests and events to the <see cref="ActivityRecorder"/>.</summary>
/// <remarks>A request that is no sample only reduces the distance to the next one, which the outbox's gate guards. Times are
/// timestamps of <see cref="Stopwatch"/>.</remarks>
internal sealed class ConnectionActivity(ActivityRecorder recorder, ConnectionAuthentication authentication, EndPoint? remote)
{
    private long _distance;
    private double _gap;
    // A distance that was drawn under a high load would hide a slow client long after it. Drawing again causes no bias, since the
    // exponential distribution has no memory.
    private long _validUntil;

    /// <summary>Counts a request that was answered from the state. Heartbeats and logins are not counted.</summary>
    /// <param name="responses">The buffer that contains the response, or its beginning, from <paramref name="start"/> on.</param>
    public void CountRead(OperationCode operation, ReadOnlySpan<byte> frame, JuteBuffer responses, int start, long readAt)
    {
        if (operation is OperationCode.Ping or OperationCode.Auth)
            return;
        int sent = responses.Length - start;
        var error = sent == 0 ? ErrorCode.Ok : ResponseFrame.ErrorAt(responses, start);
        // A missing znode is a result of exists, and no failure.
        bool isSuccess = error == ErrorCode.Ok || (error == ErrorCode.NoNode && operation == OperationCode.Exists);
        var usage = new Usage(
            1, sizeof(int) + frame.Length + sent, isSuccess && RequestFrame.HasWatch(operation, frame) ? 1 : 0, isSuccess ? 0 : 1);
        if (IsSample(usage.Cost, readAt))
            Add(SampledPath.Of(RequestFrame.PathOf(operation, frame)), usage, readAt);
    }

    public void CountWrite(WriteOperation operation, in WriteOutcome outcome, int bytes, long readAt)
    {
        bool isSuccess = outcome.Error == ErrorCode.Ok;
        var usage = new Usage(1, bytes, 0, isSuccess ? 0 : 1);
        if (IsSample(usage.Cost, readAt))
            Add(SampledPath.Of(operation, isSuccess ? null : outcome.FailedOperation), usage, readAt);
    }

    public void CountEvent(ReadOnlySpan<byte> path, int bytes)
    {
        long now = Stopwatch.GetTimestamp();
        var usage = new Usage(0, bytes, 1, 0);
        if (IsSample(usage.Cost, now))
            Add(SampledPath.Of(path), usage, now);
    }

    /// <summary>Counts the bytes of a long response, once they are known.</summary>
    public void CountWhenEncoded(DeferredResponse response, ReadOnlySpan<byte> path)
    {
        var znode = SampledPath.Of(path);
        response.Encoded = bytes => CountAlone(znode, new Usage(0, bytes, 0, 0));
    }

    /// <summary>Counts something rare. The caller need not hold the outbox's gate.</summary>
    public void CountAlone(SampledPath znode, in Usage usage)
    {
        if (recorder.IsSample(usage, out double gap))
            recorder.Add(authentication.Caller, remote, znode, usage, gap);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool IsSample(long cost, long now)
    {
        if (now >= _validUntil)
            Draw(now);
        return (_distance -= cost) < 0;
    }

    private void Add(SampledPath znode, in Usage usage, long now)
    {
        recorder.Add(authentication.Caller, remote, znode, usage, _gap);
        Draw(now);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Draw(long now)
    {
        (_gap, _distance) = recorder.Draw();
        _validUntil = now + Stopwatch.Frequency;
    }
}
