using System.Runtime.CompilerServices;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Client.Recipes;

/// <summary>Reports the errors of recipes that may reach no caller.</summary>
internal sealed partial class RecipeLog(ILoggerFactory? factory)
{
    private readonly ILogger _logger = factory?.CreateLogger("Coordination.Client.Recipes") ?? NullLogger.Instance;

    internal ILogger Logger => _logger;

    internal static ConditionalWeakTable<ICoordinationClient, RecipeLog> ByClient { get; } = [];

    internal static RecipeLog Of(ICoordinationClient client) =>
        ByClient.GetValue(client, static client => new RecipeLog((client as CoordinationClient)?.LoggerFactory));

    [LoggerMessage(1, LogLevel.Warning, "A request was rejected; retrying. {Reason}")]
    internal partial void Retrying(string reason);

    [LoggerMessage(2, LogLevel.Error, "Cannot release {Path}; if it is ephemeral, it stays until the session ends. {Reason}")]
    internal partial void NotReleased(string path, string reason);

    [LoggerMessage(3, LogLevel.Error, "The candidate '{Id}' has left the election {Path} after a permanent error. {Reason}")]
    internal partial void CandidateEnded(string id, string path, string reason);

    [LoggerMessage(4, LogLevel.Warning, "Cannot keep {Path} up to date; retrying. {Reason}")]
    internal partial void NotUpdated(string path, string reason);

    [LoggerMessage(5, LogLevel.Warning, "Cannot watch {Path}; its holder will not notice if another client deletes it. {Reason}")]
    internal partial void NotWatched(string path, string reason);

    [LoggerMessage(51, LogLevel.Warning, "The work of the leader '{Id}' of {Path} has failed; it is a candidate again")]
    internal partial void LeaderFailed(string id, string path, Exception exception);

    [LoggerMessage(52, LogLevel.Error, "A handler for the change of {Path} threw an exception; the cache continues")]
    internal partial void CacheHandlerFailed(string path, Exception exception);
}
