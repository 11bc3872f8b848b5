using System.Buffers;
using System.Buffers.Binary;
using System.Text;
using Orleans.Runtime;
using Orleans.Serialization.Buffers;
using Orleans.Serialization.Codecs;

namespace Coordination.Grains.GatewayPort;

/// <summary>Checks and replaces the addresses at the start of each message of one Orleans client.</summary>
/// <remarks>
/// <para>Orleans' gateway trusts the sender that a message names, so a client could pose as a silo. It also connects to whichever
/// silo a message for a system target names. A client names the address that it has dialled, which is no silo behind a proxy.
/// </para>
/// <para>The layout is that of Orleans' <c>MessageSerializer</c>: two lengths, flags, an id, the sending and the target grain, and
/// the sending and the target silo.</para>
/// </remarks>
/// <param name="gateway">The address of this gateway.</param>
/// <param name="origin">From <see cref="CallingClient.OriginOf"/>.</param>
/// <param name="onNamed">Receives the client's name before its first message is delivered.</param>
internal sealed class HeaderRewriter(SiloAddress gateway, string origin, Action<IdSpan> onNamed)
{
    public const int FramingLength = 8;

    /// <summary>The addresses end within this many bytes of a message, except for the key of an ordinary grain.</summary>
    public const int MaxStart = 1024;

    private const int FlagsAndId = 12;
    private const int DirectionByte = FramingLength + 2;
    private const int Response = 2;
    private const byte NoSilo = 1;

    private readonly byte[] _silos = [NoSilo, .. Encode(gateway)];
    private byte[] _name = [];
    private byte[] _sender = [];

    public static bool IsResponse(ReadOnlySpan<byte> start) => (start[DirectionByte] & 0xf) == Response;

    /// <summary>Writes the replacement of the start of a message.</summary>
    /// <param name="start">The lengths and the header, up to <see cref="MaxStart"/> bytes.</param>
    /// <param name="output">Receives the replacement.</param>
    /// <returns>How many bytes were replaced. The rest of the message follows unchanged.</returns>
    /// <exception cref="InvalidDataException">A client may not send the message.</exception>
    public int Rewrite(ReadOnlySpan<byte> start, IBufferWriter<byte> output)
    {
        var rest = start;
        Take(ref rest, FramingLength + FlagsAndId);
        if (!TakeId(ref rest).SequenceEqual("sys.client"u8))
            throw new InvalidDataException("the sender of a message is no Orleans client");
        var unchanged = start[sizeof(int)..^rest.Length];
        SetSender(CallingClient.NameOf(TakeId(ref rest)));

        var fromTarget = rest;
        var targetType = TakeId(ref rest);
        // The filter of calls would reject the message only in a turn of the grain, so a flood could delay all writes.
        if (Ascii.Equals(targetType, WriteSequencerGrain.TypeName))
            throw new InvalidDataException("an Orleans client calls the sequencer of the writes");
        bool isForSystem = targetType.StartsWith("sys.svc."u8);
        if (isForSystem)
            TakeId(ref rest);
        var target = fromTarget[..^rest.Length];
        ReadOnlySpan<byte> silos = [];
        if (isForSystem)
        {
            if (IsResponse(start))
                throw new InvalidDataException("an Orleans client responds to a call between silos");
            Take(ref rest, TakeLength(ref rest));
            Take(ref rest, TakeLength(ref rest));
            silos = _silos;
        }

        int replaced = start.Length - rest.Length;
        int growth = sizeof(int) + unchanged.Length + _sender.Length + target.Length + silos.Length - replaced;
        BinaryPrimitives.WriteInt32LittleEndian(
            output.GetSpan(sizeof(int)), BinaryPrimitives.ReadInt32LittleEndian(start) + growth);
        output.Advance(sizeof(int));
        output.Write(unchanged);
        output.Write(_sender);
        output.Write(target);
        output.Write(silos);
        return replaced;
    }

    private static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, int length)
    {
        if (length > rest.Length)
            throw new InvalidDataException("the addresses of a message are incomplete or too long");
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    // The lowest set bit of the first byte gives the number of bytes. No length within MaxStart needs more than two.
    private static int TakeLength(ref ReadOnlySpan<byte> rest)
    {
        int first = Take(ref rest, 1)[0];
        return (first & 1) != 0 ? first >> 1
            : (first & 2) != 0 ? (first >> 2) | (Take(ref rest, 1)[0] << 6)
            : MaxStart;
    }

    // A hash precedes the bytes.
    private static ReadOnlySpan<byte> TakeId(scoped ref ReadOnlySpan<byte> rest) =>
        TakeLength(ref rest) is > 0 and var length ? Take(ref rest, sizeof(int) + length)[sizeof(int)..] : [];

    private static byte[] Encode(SiloAddress silo)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(bytes, null!);
        writer.WriteInt32(silo.GetConsistentHashCode());
        IPAddressCodec.WriteRaw(ref writer, silo.Endpoint.Address);
        writer.WriteVarUInt32((uint)silo.Endpoint.Port);
        writer.WriteInt32(silo.Generation);
        writer.Commit();
        return [(byte)((bytes.WrittenCount << 1) | 1), .. bytes.WrittenSpan];
    }

    private void SetSender(ReadOnlySpan<byte> name)
    {
        if (name.IsEmpty || name.StartsWith(ClientNameCheck.SiloPrefix))
            throw new InvalidDataException("the name of an Orleans client must not be empty or that of a silo");
        if (name.SequenceEqual(_name))
            return;
        if (_name.Length > 0)
            throw new InvalidDataException("an Orleans client has changed its name");
        var bytes = new ArrayBufferWriter<byte>();
        var writer = Writer.Create(bytes, null!);
        IdSpanCodec.WriteRaw(ref writer, CallingClient.KeyOf(name, origin));
        writer.Commit();
        _name = name.ToArray();
        _sender = bytes.WrittenSpan.ToArray();
        onNamed(new IdSpan(_name));
    }
}
