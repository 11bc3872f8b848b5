using System.Diagnostics;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Finds the primary among several servers.</summary>
/// <remarks>Npgsql tries one server after the other, so a server that does not respond delays each new connection by its whole
/// timeout. This class queries all servers at the same time.</remarks>
/// <param name="servers">Open connections to each server, without a pool.</param>
/// <param name="closing">Ends a search.</param>
internal sealed class PrimaryFinder(IReadOnlyList<ServerSources> servers, CancellationToken closing)
{
    private const string Question = "SELECT pg_is_in_recovery()";
    // A promotion begins a new timeline. Its number is the beginning of the name of each WAL file.
    private const string TimelineQuestion = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

    private static readonly TimeSpan _period = TimeSpan.FromMilliseconds(200);
    // After a failover, the old and the new primary can both respond. This is the time to wait for a newer timeline.
    private static readonly TimeSpan _grace = TimeSpan.FromMilliseconds(300);

    private readonly Lock _gate = new();
    private Task<int>? _search;
    private Task<int>? _check;
    private int _generation;

    /// <summary>The number of calls of <see cref="Forget"/>.</summary>
    public int Generation => Volatile.Read(ref _generation);

    /// <summary>Returns the index of the primary, and remembers it.</summary>
    /// <exception cref="NpgsqlException">No server is a primary.</exception>
    public Task<int> FindAsync(CancellationToken cancellationToken)
    {
        if (servers.Count == 1)
            return Task.FromResult(0);
        lock (_gate)
        {
            if (_search is null or { IsFaulted: true })
                _search = Task.Run(SearchAsync, CancellationToken.None);
            return _search.IsCompleted ? _search : _search.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Searches again, because a login is slow. Other callers keep the earlier result meanwhile: the search can be as slow,
    /// while their open connections work.</summary>
    public Task<int> CheckAsync()
    {
        if (servers.Count == 1)
            return Task.FromResult(0);
        lock (_gate)
        {
            if (_check is null or { IsCompleted: true })
                _check = Task.Run(ReplaceResultAsync, CancellationToken.None);
            return _check;
        }
    }

    /// <summary>Discards the result, because a connection to the primary has failed.</summary>
    public void Forget()
    {
        Interlocked.Increment(ref _generation);
        lock (_gate)
        {
            if (_search is { IsCompleted: true })
                _search = null;
        }
    }

    private async Task<int> ReplaceResultAsync()
    {
        int generation = Generation;
        int primary = await SearchAsync();
        lock (_gate)
        {
            // A search that began after a failure knows more.
            if (generation == Generation)
                _search = Task.FromResult(primary);
        }
        return primary;
    }

    private async Task<int> SearchAsync()
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(closing);
        try
        {
            return await SearchAsync(ended.Token);
        }
        finally
        {
            await ended.CancelAsync();
        }
    }

    // While a server does not respond, it queries the standbys again: one of them may be promoted.
    private async Task<int> SearchAsync(CancellationToken cancellationToken)
    {
        var firstAnswers = servers.Select(server => AskAsync(server, cancellationToken)).ToArray();
        var answers = firstAnswers.ToArray();
        long? found = null;
        while (true)
        {
            await Task.WhenAny(Task.WhenAll(answers), Task.Delay(_period, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
            // Repeated questions to slow servers may never be complete at the same time.
            bool haveAllAnswered = firstAnswers.All(answer => answer.IsCompleted);
            bool isComplete = answers.All(answer => answer.IsCompleted);
            var timelines = answers.Select(answer => answer.IsCompletedSuccessfully ? answer.Result : null).ToList();
            if (timelines.Max() is { } newest)
            {
                found ??= Stopwatch.GetTimestamp();
                if (isComplete || Stopwatch.GetElapsedTime(found.Value) >= _grace)
                    return timelines.IndexOf(newest);
            }
            else if (haveAllAnswered)
            {
                throw NotFound(firstAnswers);
            }
            else
            {
                for (int i = 0; i < answers.Length; i++)
                {
                    if (answers[i] is { IsCompleted: true } and not { IsCompletedSuccessfully: true, Result: not null })
                        answers[i] = AskAsync(servers[i], cancellationToken);
                }
            }
        }
    }

    private static NpgsqlException NotFound(Task<string?>[] answers)
    {
        var failures = answers.Select(answer => answer.Exception?.InnerException).OfType<Exception>().ToList();
        string causes = string.Join("; ", failures.Select(PostgresFailures.TextOf).Distinct());
        string reason = failures.Count == 0 ? "all servers are standbys"
            : failures.Count == answers.Length ? $"no server accepts a connection: {causes}"
            : $"no server is a primary: {causes}";
        return new NpgsqlException(reason, failures.FirstOrDefault());
    }

    // The timeline of a primary, in hexadecimal digits; null for a standby.
    private static async Task<string?> AskAsync(ServerSources server, CancellationToken cancellationToken)
    {
        var login = await LoginRace.RunAsync(
            Login.OpenAsync(server.Patient), server, () => Login.OpenAsync(server.Quick), cancellationToken);
        await using var connection = login.Connection;
        await using (var question = new NpgsqlCommand(Question, connection))
        {
            if (await question.ExecuteScalarAsync(CancellationToken.None) is true)
                return null;
        }
        await using var timeline = new NpgsqlCommand(TimelineQuestion, connection);
        try
        {
            return await timeline.ExecuteScalarAsync(CancellationToken.None) as string ?? "";
        }
        catch (PostgresException)
        {
            // Not every service has this function.
            return "";
        }
    }
}
