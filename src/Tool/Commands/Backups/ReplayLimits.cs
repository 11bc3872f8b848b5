using Coordination.Inspection.Times;
using Coordination.Server.Backups;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Parses the values of <c>--until</c>, <c>--before</c> and <c>--above</c>.</summary>
internal static class ReplayLimits
{
    /// <exception cref="ToolException">Both are given, or one is invalid.</exception>
    public static ReplayLimit Parse(string? until, string? before)
    {
        if (before is null)
            return until is null ? default : ParseUntil(until);
        return until is null
            ? new ReplayLimit(ParseZxid("--before", before) - 1) { IsBefore = true }
            : throw new ToolException(ExitCode.Usage, "--until and --before exclude each other");
    }

    /// <returns>0 for null.</returns>
    /// <exception cref="ToolException">The text is no zxid, or no epoch can follow it.</exception>
    public static long ParseAbove(string? text)
    {
        long zxid = text is null ? 0 : ParseZxid("--above", text);
        return NewLog.LeavesEpochs(zxid)
            ? zxid
            : throw new ToolException(ExitCode.Usage, $"--above {text} is too high: too few zxids are left above it");
    }

    private static long ParseZxid(string option, string text) => MomentText.TryParseZxid(text, out long zxid)
        ? zxid
        : throw new ToolException(ExitCode.Usage, $"{option} needs a zxid, such as 0x100000002 or 4294967298, not '{text}'");

    private static ReplayLimit ParseUntil(string text)
    {
        if (MomentText.FindAmbiguity(text, DateTimeOffset.UtcNow) is { } ambiguity)
            throw new ToolException(ExitCode.Usage, $"--until {text} is ambiguous. {ambiguity}");
        if (MomentText.FindMissingZone(text, TimeZoneInfo.Local) is { } problem)
            throw new ToolException(ExitCode.Usage, problem);
        // Unlike other options, this one takes a small decimal number for a zxid.
        if (MomentText.TryParseZxid(text, out long zxid))
            return new ReplayLimit(Zxid: zxid);
        return MomentText.TryParse(text, DateTimeOffset.UtcNow, out var moment, TimeZoneInfo.Local)
            ? new ReplayLimit(moment.Zxid, moment.Time)
            : throw new ToolException(
                ExitCode.Usage,
                $"--until needs a zxid, such as 0x100000002, or a time, such as 2026-01-31T12:00:00Z, not '{text}'");
    }
}
