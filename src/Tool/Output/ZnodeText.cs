using System.Globalization;

namespace Coordination.Tool.Output;

/// <summary>Zxids, session ids and times, as both text and JSON show them.</summary>
internal static class ZnodeText
{
    /// <summary>JSON has 64-bit numbers as text, too: JavaScript and jq would round them.</summary>
    public static string Hex(long value) => string.Create(CultureInfo.InvariantCulture, $"0x{value:x}");

    public static string? Session(long id) => id == 0 ? null : Hex(id);

    public static string Time(long milliseconds) => DateTimeOffset.UnixEpoch.AddMilliseconds(
            Math.Clamp(milliseconds, 0, (long)(DateTimeOffset.MaxValue - DateTimeOffset.UnixEpoch).TotalMilliseconds))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
