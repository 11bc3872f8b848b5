namespace Coordination.Client.Recipes;

/// <summary>What jobs, partitions and queues have in common.</summary>
internal static class SchedulingRules
{
    private const int MaxNameLength = 256;
    private const int MaxMessageLength = 500;

    /// <summary>How long a stop waits for the servers. Afterwards, the end of the session releases everything.</summary>
    internal static TimeSpan MaxStopTime { get; } = TimeSpan.FromSeconds(5);

    /// <summary>Whether a loop that reads its znodes again in each round may succeed later.</summary>
    internal static bool MayRetry(CoordinationException exception) => Retry.IsTransient(exception) || Retry.IsConflict(exception);

    /// <summary>Stands for work that may have ended early without throwing, as a loop that checks its token does.</summary>
    internal static OperationCanceledException ReturnedAfterCancellation() =>
        new("the work has returned after its token was cancelled");

    internal static string CheckPath(string path) => ChrootPath.ToServer(string.Empty, path).EndsWith('/')
        ? throw new ArgumentException($"the path '{path}' must not be the root, or end with a slash", nameof(path))
        : path;

    /// <summary>The delay after a number of failures, from 1. It doubles with each, up to a limit.</summary>
    internal static TimeSpan Backoff(TimeSpan first, TimeSpan max, int failures) => TimeSpan.FromMilliseconds(Math.Min(
        first.TotalMilliseconds * Math.Pow(2, Math.Min(failures - 1, 62)), (max > first ? max : first).TotalMilliseconds));

    /// <summary>The part of an exception's message that is stored.</summary>
    internal static string Shorten(string message) => FailureText.Cut(message, MaxMessageLength);

    internal static string CheckNameOrPath(string name, string parameter)
    {
        ArgumentException.ThrowIfNullOrEmpty(name, parameter);
        return name.Split('/').Skip(name[0] == '/' ? 1 : 0).Any(static part => part is "" or "." or "..")
            || name.Any(char.IsControl)
            ? throw new ArgumentException($"'{name}' is not a valid name or path of a znode", parameter)
            : name;
    }

    internal static string CheckName(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return name.Length <= MaxNameLength
            ? name
            : throw new ArgumentException($"a name has at most {MaxNameLength} characters", nameof(name));
    }

    internal static T CheckRange<T>(T value, T min, T max, string name)
        where T : IComparable<T>
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(value, min, name);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(value, max, name);
        return value;
    }
}
