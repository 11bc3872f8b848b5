using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Coordination.Protocol;

/// <summary>The limits or the usage of a quota, in the text format of ZooKeeper's <c>StatsTrack</c>; -1 for no limit.</summary>
internal readonly record struct QuotaLimits(long Count, long Bytes, long HardCount, long HardBytes)
{
    public static QuotaLimits None { get; } = new(-1, -1, -1, -1);

    /// <summary>Parses ZooKeeper's format, <c>count=N,bytes=M=;byteHardLimit=M;countHardLimit=N</c>, in any order.</summary>
    /// <remarks>Other text means no limits: clients may write anything to the znode.</remarks>
    public static QuotaLimits Parse(ReadOnlySpan<byte> text)
    {
        var limits = None;
        foreach (var range in text.SplitAny((byte)',', (byte)';'))
        {
            var pair = text[range];
            if (pair.IsEmpty)
                continue;
            int equals = pair.IndexOf((byte)'=');
            if (equals < 0)
                return None;
            var number = pair[(equals + 1)..].TrimEnd((byte)'=');
            long limit = -1;
            if (!number.IsEmpty && (!Utf8Parser.TryParse(number, out limit, out int read) || read != number.Length))
                return None;
            limits = limits.With(pair[..equals], limit);
        }
        return limits;
    }

    /// <summary>The text. The second '=' after the bytes hides the hard limits from servers that do not know them.</summary>
    public byte[] Format()
    {
        var text = new StringBuilder(string.Create(CultureInfo.InvariantCulture, $"count={Count},bytes={Bytes}"));
        if (HardBytes >= 0 || HardCount >= 0)
            text.Append('=');
        if (HardBytes >= 0)
            text.Append(CultureInfo.InvariantCulture, $";byteHardLimit={HardBytes}");
        if (HardCount >= 0)
            text.Append(CultureInfo.InvariantCulture, $";countHardLimit={HardCount}");
        return Encoding.ASCII.GetBytes(text.ToString());
    }

    private QuotaLimits With(ReadOnlySpan<byte> name, long limit)
    {
        if (name.SequenceEqual("count"u8))
            return this with { Count = limit };
        if (name.SequenceEqual("bytes"u8))
            return this with { Bytes = limit };
        if (name.SequenceEqual("countHardLimit"u8))
            return this with { HardCount = limit };
        return name.SequenceEqual("byteHardLimit"u8) ? this with { HardBytes = limit } : this;
    }
}
