using Microsoft.Extensions.Logging;

namespace Coordination.Client.Hosting;

/// <summary>Reports why settings are missing or outdated.</summary>
/// <param name="path">The root of the configuration.</param>
/// <param name="loggerFactory">The factory of the client's logger. If it is null, messages are written to standard error, since the
/// application's logging is not configured yet.</param>
internal sealed class ConfigurationLog(string path, ILoggerFactory? loggerFactory)
{
    private const int MaxNamed = 10;

    private volatile ILogger? _logger = loggerFactory?.CreateLogger<CoordinationConfigurationProvider>();
    private volatile string[] _denied = [];

    /// <summary>The paths of the last call of <see cref="Denied"/>.</summary>
    internal string[] Unreadable => _denied;

    /// <summary>Changes from standard error to the application's log, and repeats there what is still unreadable.</summary>
    internal void Adopt(ILoggerFactory loggers)
    {
        if (_logger is not null)
            return;
        _logger = loggers.CreateLogger<CoordinationConfigurationProvider>();
        WriteDenied(_denied);
    }

    internal void Waiting(TimeSpan timeout, string cause)
    {
        string limit = timeout == Timeout.InfiniteTimeSpan ? "without a limit" : $"up to {timeout.TotalSeconds:0.#} s";
        Write($"Waiting {limit} for the configuration at {path}. {cause}");
    }

    internal void StartedWithout(string cause) =>
        Write($"Starting without the configuration at {path}; it is loaded when a server can be reached. {cause}");

    internal void LoadFailed(string cause) => Write($"Cannot read the configuration at {path}: {cause}");

    internal void ReloadFailed(Exception failure) =>
        Write($"The application cannot apply a change of the configuration at {path}: {failure.Message}", failure);

    internal void Merged(string[] paths) =>
        Write($"{string.Join(" and ", paths.Take(MaxNamed))} are merged, because keys ignore case. Rename or delete one of them");

    /// <summary>Takes all unreadable znodes, and reports the new ones.</summary>
    internal void Denied(IEnumerable<string> paths)
    {
        string[] earlier = _denied;
        _denied = [.. paths];
        WriteDenied([.. _denied.Except(earlier)]);
    }

    private void WriteDenied(string[] paths)
    {
        if (paths.Length == 0)
            return;
        string more = paths.Length > MaxNamed ? $" and {paths.Length - MaxNamed} more" : "";
        Write($"Cannot read {string.Join(", ", paths.Take(MaxNamed))}{more} of the configuration: NoAuth. The settings there keep "
            + "their last values, or have their defaults if they were never read. Check the ACLs and the client's login");
    }

    private void Write(string message, Exception? failure = null)
    {
        if (_logger is { } logger)
            logger.LogWarning(failure, "{Message}", message);
        else
            Console.Error.WriteLine($"Coordination: {message}");
    }
}
