using System.Net.Sockets;
using Coordination.Consensus.Messages;
using Coordination.Ensemble.Messages;
using Coordination.Protocol;

namespace Coordination.Ensemble.Transport;

/// <summary>The messages that wait for a connection. Rows and requests keep their order. If they exceed one write, all other
/// messages overtake them, because a late heartbeat or vote causes an election, and a late command ends a lease.</summary>
/// <remarks>The connection's lock protects all calls except <see cref="Encode"/>, which follows each <see cref="Take"/>. Null
/// stands for an empty frame, which shows that this side is alive.</remarks>
internal sealed class SendQueue
{
    private const int CostOfMessage = 256;
    private const int KeptCapacity = 2 << 20;
    // TCP_NOTSENT_LOWAT of Linux.
    private const int UnsentOption = 25;
    private const int MaxUnsentBytes = 32 << 10;

    private readonly JuteBuffer _frames = new();
    // The rows and requests that earlier writes have left.
    private readonly Queue<Message> _backlog = [];
    private List<Message?> _added = [];
    private List<Message?> _taken = [];
    private long _term;
    // The row before the last rows that were postponed.
    private long _lastPrevious = -1;
    private bool _hasChunks;
    // The message that is being sent in chunks. It is encoded without the lock.
    private Message? _split;
    private JuteBuffer? _splitBytes;
    private int _splitOffset;
    private int _chunkLength;

    /// <summary>The size of the messages that were not taken yet.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether nothing is left for a further write. After the last chunk of a message, that write can be empty.</summary>
    public bool IsEmpty => Bytes == 0 && !_hasChunks;

    /// <summary>Keeps the queue here instead of in the kernel, which would accept megabytes that no message can overtake. The bytes
    /// in flight are not limited.</summary>
    public static void LimitUnsentBytes(Socket socket)
    {
        try
        {
            if (OperatingSystem.IsLinux())
                socket.SetRawSocketOption((int)SocketOptionLevel.Tcp, UnsentOption, BitConverter.GetBytes(MaxUnsentBytes));
        }
        catch (SocketException)
        {
            // A sandbox may lack the option. Arriving bytes still count as contact.
        }
    }

    public void Add(Message? message)
    {
        _added.Add(message);
        Bytes += CostOf(message);
    }

    /// <summary>Chooses the content of the next write.</summary>
    /// <param name="maxBytes">About the maximum size of its rows and requests.</param>
    public void Take(int maxBytes)
    {
        _chunkLength = maxBytes;
        _hasChunks = _split is not null;
        if (Bytes <= maxBytes && _backlog.Count == 0 && !_hasChunks)
        {
            (_added, _taken, Bytes) = (_taken, _added, 0);
            return;
        }
        foreach (var message in _added)
        {
            if (message is AppendRequest or FlushReport or ForwardRequest or ProposalRequest)
                Postpone(message);
            else
                Choose(message);
        }
        _added.Clear();
        for (long end = Bytes - maxBytes; Bytes > end && !_hasChunks && _backlog.TryDequeue(out var message);)
        {
            _hasChunks = CostOf(message) > maxBytes;
            if (_hasChunks)
                (_split, Bytes) = (message, Bytes - CostOf(message));
            else
                Choose(message);
        }
    }

    /// <summary>Returns the frames of the next write, which are valid until the next call.</summary>
    public JuteBuffer Encode()
    {
        _frames.Clear(KeptCapacity);
        foreach (var message in _taken)
        {
            FrameStream.Encode(_frames, message, static (buffer, message) =>
            {
                if (message is not null)
                    MessageCodec.Write(buffer, message);
            });
        }
        _taken.Clear();
        if (_split is not null)
            FrameStream.Encode(_frames, this, static (buffer, queue) => queue.WriteChunk(buffer));
        return _frames;
    }

    private static long CostOf(Message? message) => CostOfMessage + message switch
    {
        AppendRequest request => request.Entries.Sum(static entry => (long)entry.Size),
        ProposalRequest request => request.Entry.Size,
        ForwardRequest request => request.Requests.Length,
        _ => 0,
    };

    private void Choose(Message? message)
    {
        _taken.Add(message);
        Bytes -= CostOf(message);
    }

    // The recipient would ignore the messages of an earlier term, and they would delay those of the new one.
    private void Postpone(Message message)
    {
        while (message.Term > _term && _backlog.TryDequeue(out var outdated))
            Bytes -= CostOf(outdated);
        _term = Math.Max(_term, message.Term);
        if (message is AppendRequest { Entries.Count: > 0 } request && IsRepeated(request))
            Bytes -= CostOf(message);
        else
            _backlog.Enqueue(message);
    }

    // The leader repeats a probe after each response to a heartbeat, and heartbeats overtake the probe. The repetition has to carry
    // its rows, by which the recipient detects another history. So it is dropped here, while an earlier copy waits.
    private bool IsRepeated(AppendRequest request)
    {
        (long last, _lastPrevious) = (_lastPrevious, request.Previous.Index);
        if (last != _lastPrevious)
            return false;
        foreach (var waiting in _backlog.Prepend(_split))
        {
            if (waiting is AppendRequest { Entries.Count: > 0 } copy && copy.Term == request.Term && copy.Previous.Index == last)
                return true;
        }
        return false;
    }

    private void WriteChunk(JuteBuffer buffer)
    {
        if (_splitBytes is null)
            MessageCodec.Write(_splitBytes = new JuteBuffer((int)CostOf(_split)), _split!);
        var rest = _splitBytes.WrittenSpan[_splitOffset..];
        bool isLast = rest.Length <= _chunkLength;
        buffer.WriteByte(MessageCodec.ChunkMark);
        buffer.WriteBool(isLast);
        buffer.WriteRaw(isLast ? rest : rest[.._chunkLength]);
        _splitOffset += _chunkLength;
        if (!isLast)
            return;
        _splitBytes.Dispose();
        (_split, _splitBytes, _splitOffset) = (null, null, 0);
    }
}
