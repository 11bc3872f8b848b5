namespace Coordination.WebConsole.Reading;

internal static class Times
{
    /// <summary>Converts milliseconds since 1970. Imported data can contain any number.</summary>
    public static DateTimeOffset FromUnix(long milliseconds) =>
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(milliseconds, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
}
