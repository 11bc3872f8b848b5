using Microsoft.Extensions.Logging;

namespace Coordination.Client.Recipes;

/// <summary>Reports what a cache cannot read.</summary>
internal sealed partial class CacheLog(ICoordinationClient client)
{
    private const int MaxNamed = 10;
    // Another application can create such znodes all the time.
    private const int MaxWarningsPerMinute = 10;

    private readonly ILogger _logger = RecipeLog.Of(client).Logger;
    private long _minuteBegan;
    private int _warnings;

    internal void Unreadable(CacheUpdate update)
    {
        if (update.Unreadable.Count == 0)
            return;
        string[] paths = [.. update.Changes.Select(static change => change.Path).Where(update.Unreadable.Contains)];
        if (paths.Length == 0 || !MayWarn())
            return;
        string more = paths.Length > MaxNamed ? $" and {paths.Length - MaxNamed} more" : "";
        WriteUnreadable(string.Join(", ", paths.Take(MaxNamed)) + more);
    }

    internal void Invalid(string path, string reason)
    {
        if (MayWarn())
            WriteInvalid(path, reason);
    }

    [LoggerMessage(80, LogLevel.Warning, "Cannot keep {Path} up to date: {Reason}")]
    internal partial void NotUpdated(string path, string reason);

    [LoggerMessage(81, LogLevel.Warning, "Cannot read {Paths} for a cache: NoAuth. Check the ACLs and the client's login")]
    private partial void WriteUnreadable(string paths);

    [LoggerMessage(82, LogLevel.Warning, "Cannot parse the data of {Path}, which counts as unreadable: {Reason}")]
    private partial void WriteInvalid(string path, string reason);

    private bool MayWarn()
    {
        if (_warnings == 0 || client.TimeProvider.GetElapsedTime(_minuteBegan).TotalMinutes >= 1)
            (_minuteBegan, _warnings) = (client.TimeProvider.GetTimestamp(), 0);
        return ++_warnings <= MaxWarningsPerMinute;
    }
}
