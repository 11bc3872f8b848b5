using System.Security.Authentication;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Lets a login take the operator's whole <c>Timeout</c>, and makes short attempts beside it.</summary>
/// <remarks>A slow login looks like one to a server that has vanished in a failover. Without the short attempts, a long timeout
/// would keep this silo from the new primary until the other silos have declared it dead. Attempts end by their timeouts, because
/// Npgsql does not always observe a token while it connects. Nothing here returns to the caller's scheduler, which can be
/// blocked.</remarks>
internal static class LoginRace
{
    /// <summary>Returns the first login that succeeds, or the failure of <paramref name="patient"/>.</summary>
    /// <param name="patient">The attempt with the operator's timeout.</param>
    /// <param name="server">Its server.</param>
    /// <param name="beginQuick">Begins a short attempt. Only one runs at a time.</param>
    /// <param name="cancellationToken">Ends the race. The connections that open later are closed.</param>
    public static async Task<Login> RunAsync(
        Task<Login> patient, ServerSources server, Func<Task<Login>> beginQuick, CancellationToken cancellationToken)
    {
        Task<Login>? quick = null;
        Task<Login>? winner = null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            while (true)
            {
                var pause = Task.Delay(server.QuickInterval, ended.Token);
                if (quick is not null)
                    await Task.WhenAny(patient, quick).WaitAsync(cancellationToken).ConfigureAwait(false);
                if (quick is not { IsCompletedSuccessfully: true })
                    await Task.WhenAny(patient, pause).ConfigureAwait(false);
                cancellationToken.ThrowIfCancellationRequested();
                winner = quick is { IsCompletedSuccessfully: true } ? quick : patient.IsCompleted ? patient : null;
                if (winner is not null)
                    return await winner.ConfigureAwait(false);
                _ = CloseAsync(quick);
                quick = beginQuick();
            }
        }
        finally
        {
            ended.Cancel();
            if (winner != patient)
                _ = CloseAsync(patient);
            if (winner != quick)
                _ = CloseAsync(quick);
        }
    }

    /// <summary>Waits for a connection. If the caller gives up, the connection still opens, and then returns to its pool.</summary>
    public static async ValueTask<NpgsqlConnection> WaitAsync(
        ValueTask<NpgsqlConnection> opening, CancellationToken cancellationToken)
    {
        if (opening.IsCompleted)
            return await opening;
        var task = opening.AsTask();
        try
        {
            return await task.WaitAsync(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            _ = ReleaseAsync(task);
            throw;
        }
    }

    private static async Task ReleaseAsync(Task<NpgsqlConnection> opening)
    {
        await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (opening.IsCompletedSuccessfully)
            await opening.Result.DisposeAsync();
    }

    private static async Task CloseAsync(Task<Login>? loser)
    {
        if (loser is null)
            return;
        await ((Task)loser).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!loser.IsCompletedSuccessfully)
            return;
        // Otherwise its source would keep it, beyond the silo's number of connections.
        loser.Result.Source.Clear();
        await loser.Result.Connection.DisposeAsync();
    }
}

/// <summary>An open connection, and the source to which it returns.</summary>
internal readonly record struct Login(NpgsqlConnection Connection, NpgsqlDataSource Source)
{
    // A load balancer that prefers no server chooses the primary in one of them.
    private const int BalancedAttempts = 20;

    public static Task<Login> OpenAsync(NpgsqlDataSource source) => OpenAsync(source, blocks: false);

    /// <summary>Opens a connection for blocking calls, which are slower on a socket that was once used asynchronously.</summary>
    public static Task<Login> OpenBlockingAsync(NpgsqlDataSource source) => Task.Factory.StartNew(
        () => OpenAsync(source, blocks: true), CancellationToken.None, TaskCreationOptions.LongRunning,
        TaskScheduler.Default).Unwrap();

    private static async Task<Login> OpenAsync(NpgsqlDataSource source, bool blocks)
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                var opened = blocks ? source.OpenConnection() : await source.OpenConnectionAsync().ConfigureAwait(false);
                return new Login(opened, source);
            }
            catch (BalancedSessionException) when (attempt < BalancedAttempts)
            {
            }
            catch (NpgsqlException failure) when (
                failure is PostgresException or { InnerException: AuthenticationException or NpgsqlException }
                && PostgresTls.FindRejection(source) is { } rejection)
            {
                throw rejection;
            }
        }
    }
}

/// <summary>The sources of a <see cref="LoginRace"/> with one server.</summary>
/// <param name="Patient">Has the operator's timeout.</param>
/// <param name="Quick">Has a shorter timeout; the same source if the operator's timeout is short.</param>
/// <param name="QuickInterval">The time before each short attempt; infinite if there are none.</param>
internal sealed record ServerSources(NpgsqlDataSource Patient, NpgsqlDataSource Quick, TimeSpan QuickInterval);
