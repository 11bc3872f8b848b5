using static System.FormattableString;

namespace Coordination.Hosting.Diagnosing;

/// <summary>Formats the measurements in the evidence of a finding.</summary>
internal static class Amounts
{
    public static string Milliseconds(double time) => Invariant($"{time:#,0} ms");

    public static string Duration(TimeSpan time) => time.TotalSeconds switch
    {
        < 120 => $"{(long)time.TotalSeconds} s",
        < 2 * 3600 => $"{(long)time.TotalMinutes} min",
        < 48 * 3600 => $"{(long)time.TotalHours} h",
        _ => $"{(long)time.TotalDays} days",
    };

    public static string Megabytes(long bytes) => Invariant($"{bytes >> 20:N0} MB");

    public static string Count(long count) => Invariant($"{count:N0}");

    public static string Utc(DateTimeOffset time) => Invariant($"{time.UtcDateTime:yyyy-MM-dd HH:mm:ss} UTC");
}
