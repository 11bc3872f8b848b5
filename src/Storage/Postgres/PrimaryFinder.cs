using System.Diagnostics;
using System.Net.Sockets;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Finds the primary among several servers.</summary>
/// <remarks>Npgsql tries one server after the other, so a server that does not respond delays each new connection by its whole
/// timeout. This class queries all servers at the same time.</remarks>
/// <param name="servers">Open connections to each server, without a pool.</param>
/// <param name="closing">Ends a search.</param>
internal sealed class PrimaryFinder(IReadOnlyList<ServerSources> servers, CancellationToken closing)
{
    // Stands for a timeline that the service hides.
    private const long Hidden = 0;

    private static readonly TimeSpan _period = TimeSpan.FromMilliseconds(200);
    // Several round trips between continents. A server that accepts no TCP connection in this time counts as unreachable.
    private static readonly TimeSpan _maxAccept = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _maxLogin = TimeSpan.FromSeconds(ConnectionSettings.ConnectSeconds);
    // Long enough for all connections to move, and too short for the old primary to be rebuilt and promoted again.
    private static readonly TimeSpan _failoverTime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task<int>? _search;
    private Task<int>? _check;
    private Primary? _chosen;
    private (int Index, long Since)? _replaced;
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
        long began = Stopwatch.GetTimestamp();
        while (true)
        {
            await Task.WhenAny(Task.WhenAll(answers), Task.Delay(_period, cancellationToken));
            cancellationToken.ThrowIfCancellationRequested();
            // Repeated questions to slow servers may never be complete at the same time.
            bool haveAllAnswered = firstAnswers.All(answer => answer.IsCompleted);
            if (FindNewest(answers) is { } first)
                return await ChooseAsync(first, answers, Stopwatch.GetElapsedTime(began), cancellationToken);
            if (haveAllAnswered)
                throw NotFound(firstAnswers);
            for (int i = 0; i < answers.Length; i++)
            {
                if (answers[i] is { IsCompleted: true } and not { IsCompletedSuccessfully: true, Result: not null })
                    answers[i] = AskAsync(servers[i], cancellationToken);
            }
        }
    }

    // After a failover, the old and the new primary can both respond, and the new one can be much slower. So the search waits for
    // each server that is reachable. A server that hangs accepts TCP connections, too. The search does not wait for it if it is
    // the primary that has just been replaced, because that wait would be a part of every such failover.
    private async Task<int> ChooseAsync(Primary first, Task<long?>[] answers, TimeSpan waited, CancellationToken cancellationToken)
    {
        var patience = waited > _maxLogin ? waited : _maxLogin;
        int? replaced = FindReplaced(first);
        var open = Enumerable.Range(0, answers.Length).Where(i => first.Timeline != Hidden && !answers[i].IsCompleted && i != replaced);
        await Task.WhenAll(open.Select(i => WaitIfReachableAsync(servers[i], answers[i], patience, cancellationToken)));
        cancellationToken.ThrowIfCancellationRequested();
        var chosen = FindNewest(answers)!;
        lock (_gate)
        {
            if (_chosen is { } earlier && earlier.Index != chosen.Index && earlier.Timeline < chosen.Timeline)
                _replaced = (earlier.Index, Stopwatch.GetTimestamp());
            _chosen = chosen;
        }
        return chosen.Index;
    }

    private int? FindReplaced(Primary found)
    {
        lock (_gate)
        {
            if (_chosen is { } earlier && earlier.Timeline < found.Timeline)
                return earlier.Index;
            return _replaced is var (index, since) && found == _chosen && Stopwatch.GetElapsedTime(since) < _failoverTime ? index : null;
        }
    }

    private static Primary? FindNewest(Task<long?>[] answers) => answers
        .Select(static (answer, index) => answer is { IsCompletedSuccessfully: true, Result: { } found } ? new Primary(index, found) : null)
        .OfType<Primary>().MaxBy(static primary => primary.Timeline);

    private static async Task WaitIfReachableAsync(
        ServerSources server, Task answer, TimeSpan patience, CancellationToken cancellationToken)
    {
        var reaching = IsReachableAsync(server, cancellationToken);
        if (await Task.WhenAny(answer, reaching) == reaching && await reaching)
            await answer.WaitAsync(patience, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    // Npgsql does not show how far a login has come.
    private static async Task<bool> IsReachableAsync(ServerSources server, CancellationToken cancellationToken)
    {
        if (ConnectionSettings.EndPointOf(new NpgsqlConnectionStringBuilder(server.Patient.ConnectionString)) is not { } address)
            return true;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(_maxAccept);
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(address, timeout.Token);
            return true;
        }
        catch (Exception failure) when (failure is SocketException or OperationCanceledException)
        {
            return false;
        }
    }

    private static NpgsqlException NotFound(Task<long?>[] answers)
    {
        var failures = answers.Select(answer => answer.Exception?.InnerException).OfType<Exception>().ToList();
        string causes = string.Join("; ", failures.Select(PostgresFailures.TextOf).Distinct());
        string reason = failures.Count == 0 ? "all servers are standbys"
            : failures.Count == answers.Length ? $"no server accepts a connection: {causes}"
            : $"no server is a primary: {causes}";
        return new NpgsqlException(reason, failures.FirstOrDefault());
    }

    // The timeline of a primary; null for a standby.
    private static async Task<long?> AskAsync(ServerSources server, CancellationToken cancellationToken)
    {
        var login = await LoginRace.RunAsync(
            Login.OpenAsync(server.Patient), server, () => Login.OpenAsync(server.Quick), cancellationToken);
        await using var connection = login.Connection;
        if (await LoginStatement.ReadAsync(connection, "SELECT pg_is_in_recovery()", blocks: false) is true)
            return null;
        return await PostgresTimeline.ReadAsync(connection, blocks: false) ?? Hidden;
    }

    private sealed record Primary(int Index, long Timeline);
}
