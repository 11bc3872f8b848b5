using System.Globalization;
using System.Text;

namespace Coordination.Inspection;

/// <summary>The limits or the usage of a quota, in the text format of ZooKeeper's <c>StatsTrack</c>; -1 for no limit.</summary>
internal readonly record struct QuotaLimits(long Count, long Bytes, long HardCount, long HardBytes)
{
    public static QuotaLimits None { get; } = new(-1, -1, -1, -1);

    public static QuotaLimits Parse(string text)
    {
        var limits = None;
        foreach (string pair in text.Split([',', ';'], StringSplitOptions.RemoveEmptyEntries))
        {
            string[] parts = pair.Split('=', StringSplitOptions.RemoveEmptyEntries);
            if (parts.Length != 2
                || !long.TryParse(parts[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long value))
                continue;
            limits = parts[0] switch
            {
                "count" => limits with { Count = value },
                "bytes" => limits with { Bytes = value },
                "countHardLimit" => limits with { HardCount = value },
                "byteHardLimit" => limits with { HardBytes = value },
                _ => limits,
            };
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
}
