using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Connecting;

/// <summary>Limits the reads in flight, so that their responses arrive well within the session timeout.</summary>
/// <remarks>A response renews the session only from when its request was sent, and a ping waits behind earlier responses. So a
/// client that asks for more than its link carries in one timeout would lose its session, although responses keep arriving. The
/// length of a response is not known beforehand. The window therefore assumes the longest value, and opens with each short one.
/// It outlives a connection, because the next one probably has the same link.</remarks>
internal sealed class ReadWindow(TimeProvider time)
{
    private const int LongestValue = 1 << 20;
    private const int MaxBytes = 16 * LongestValue;
    private const int BytesPerTimelyResponse = LongestValue / 4;

    // Reads after such a pause are another task, whose values can have another length.
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    // The reader of the connection changes these while reads are in flight, and the sender only while there are none.
    private volatile int _bytes = MaxBytes;
    private volatile int _expectedLength = LongestValue;
    private long _lastAnswered;
    private int _inFlight;

    /// <summary>Whether responses have been longer or slower than expected, so that too many are still to come.</summary>
    internal bool IsExceeded => Volatile.Read(ref _inFlight) > Limit;

    private int Limit => Math.Max(1, _bytes / _expectedLength);

    /// <summary>Under the gate.</summary>
    internal bool HasRoomFor(PendingRequest request) => !Counts(request) || Volatile.Read(ref _inFlight) < Limit;

    /// <summary>Under the gate.</summary>
    internal void OnSent(PendingRequest request)
    {
        if (!Counts(request))
            return;
        int inFlight = Interlocked.Increment(ref _inFlight);
        if (inFlight == 1 && time.GetElapsedTime(_lastAnswered, request.Timestamp) > s_pause)
            _expectedLength = LongestValue;
    }

    internal void OnAnswered(PendingRequest request, int length, long now, bool isLate)
    {
        if (!Counts(request))
            return;
        _lastAnswered = now;
        _bytes = Math.Clamp(isLate ? _bytes / 2 : _bytes + BytesPerTimelyResponse, LongestValue, MaxBytes);
        _expectedLength = Math.Max(length, _expectedLength - (_expectedLength / 8));
        Interlocked.Decrement(ref _inFlight);
    }

    /// <summary>Called when the reader of a connection has ended. Under the gate.</summary>
    internal void OnDisconnected() => Volatile.Write(ref _inFlight, 0);

    private static bool Counts(PendingRequest request) => request.Operation
        is OperationCode.GetData or OperationCode.GetChildren2 or OperationCode.GetChildrenPage or OperationCode.MultiRead
        or OperationCode.GetEphemerals;
}
