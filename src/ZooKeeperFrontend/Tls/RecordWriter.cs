using System.Net.Security;
using System.Text;
using Coordination.Client.Connecting;
using Coordination.Protocol;

namespace Coordination.ZooKeeperFrontend.Tls;

/// <summary>Encrypts the frames for a client, and ends a TLS record with each frame. Many records share one send.</summary>
/// <remarks>kazoo and ZooKeeper's C client read one frame, and then wait for the socket. A second frame of the same record would
/// stay in the buffer of their TLS library until something else arrives. One thread at a time writes.</remarks>
internal sealed class RecordWriter(SslStream encrypted, TransportStream transport)
{
    // The records of short frames are twice as long as the frames. A client that does not read must not hold more memory for that.
    private const int MaxGatheredBytes = 48 * 1024;

    // The position in the present frame, which can continue in the next call.
    private int _missingHeaderBytes = sizeof(int);
    private int _missingBodyBytes;

    /// <summary>Whether a record may have several frames, which is faster. Once it is set, it must stay set.</summary>
    public bool SharesRecords { get; set; }

    /// <summary>Whether an auth request is the announcement that its client reads all frames of a record.</summary>
    /// <exception cref="MalformedRecordException">The request cannot be decoded.</exception>
    public static bool IsSharingAnnounced(JuteReader auth)
    {
        auth.ReadInt(); // the type, which is always 0
        return auth.ReadString() == ClientNames.Scheme && Ascii.Equals(auth.ReadUtf8(out _), SharedRecords.Text);
    }

    /// <summary>Writes the next bytes of the sequence of frames.</summary>
    /// <returns>False if the connection is closed.</returns>
    public async ValueTask<bool> WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            transport.BeginGathering();
            while (!bytes.IsEmpty && transport.GatheredBytes < MaxGatheredBytes)
            {
                int length = SharesRecords ? bytes.Length : TakeUntilEndOfFrame(bytes.Span);
                await encrypted.WriteAsync(bytes[..length]);
                bytes = bytes[length..];
            }
            if (await transport.SendGatheredAsync() is not { IsCompleted: false, IsCanceled: false })
                return false;
        }
        return true;
    }

    // Returns how many of the bytes belong to the present frame.
    private int TakeUntilEndOfFrame(ReadOnlySpan<byte> bytes)
    {
        int headerBytes = Math.Min(_missingHeaderBytes, bytes.Length);
        foreach (byte part in bytes[..headerBytes])
            _missingBodyBytes = (_missingBodyBytes << 8) | part;
        _missingHeaderBytes -= headerBytes;
        if (_missingHeaderBytes > 0)
            return headerBytes;
        int bodyBytes = Math.Min(_missingBodyBytes, bytes.Length - headerBytes);
        _missingBodyBytes -= bodyBytes;
        if (_missingBodyBytes == 0)
            _missingHeaderBytes = sizeof(int);
        return headerBytes + bodyBytes;
    }
}
