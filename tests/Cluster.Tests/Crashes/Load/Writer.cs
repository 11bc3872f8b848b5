using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;

namespace Coordination.Cluster.Tests.Crashes.Load;

/// <summary>A client that writes continuously with several requests in flight, and records all writes and acknowledgements. A run
/// ends with its connection. The next run continues the session.</summary>
internal sealed class Writer
{
    internal const string SequenceParent = "/crash/sequence";
    internal const string EphemeralParent = "/crash/ephemeral";
    private const int MaxInFlight = 8;

    private readonly Random _random;
    private readonly List<Write> _writes = [];
    private readonly ConcurrentQueue<Write> _deletable = new();
    private RawZooKeeperClient? _client;
    private volatile bool _isStopping;

    internal Writer(string name, int seed, TimeSpan sessionTimeout)
    {
        Name = name;
        _random = new Random(seed);
        Session = new ConnectParameters { SessionTimeout = sessionTimeout };
    }

    internal string Name { get; }

    internal string Root => $"/crash/{Name}";

    /// <summary>The znode that most sets change.</summary>
    internal string Register => $"{Root}/register";

    /// <summary>The znode that is set in multis.</summary>
    internal string PairRegister => $"{Root}/pair";

    internal IReadOnlyList<Write> Writes => _writes;

    /// <summary>The parameters that attach the writer's session; the id is 0 if there is none.</summary>
    internal ConnectParameters Session { get; private set; }

    /// <summary>The version of the register after all writes in flight.</summary>
    internal int RegisterVersion { get; set; }

    internal int PairRegisterVersion { get; set; }

    /// <summary>Errors that a healthy server does not return.</summary>
    internal ConcurrentQueue<string> Errors { get; } = new();

    /// <summary>Writes until the connection ends, an error occurs or <see cref="Stop"/> is called.</summary>
    internal async Task RunAsync(IPEndPoint server)
    {
        _isStopping = false;
        try
        {
            _client = await RawZooKeeperClient.ConnectAsync(server, Session);
        }
        catch (ConnectionLostException)
        {
            // The server was killed before it responded. If it has created a session, no client uses it.
            return;
        }

        await using var client = _client;
        Session = Session with { SessionId = client.SessionId, Password = client.Password };
        try
        {
            var inFlight = new Queue<Task<bool>>();
            bool canContinue = true;
            while (canContinue && !_isStopping)
            {
                inFlight.Enqueue(SendAsync(client, NextWrite()));
                if (inFlight.Count == MaxInFlight)
                    canContinue = await inFlight.Dequeue();
            }

            await Task.WhenAll(inFlight);
        }
        finally
        {
            Session = Session with { LastZxidSeen = Math.Max(Session.LastZxidSeen, client.LastZxidSeen) };
        }
    }

    /// <summary>Ends the run after the replies to the requests in flight.</summary>
    internal void Stop() => _isStopping = true;

    /// <summary>Ends the current run immediately.</summary>
    internal void Disconnect() => _client?.Disconnect();

    /// <summary>Abandons the session, as if the process had crashed.</summary>
    /// <returns>The id of the session. The next run opens a new one.</returns>
    internal long AbandonSession()
    {
        long abandoned = Session.SessionId;
        Session = new ConnectParameters { SessionTimeout = Session.SessionTimeout };
        return abandoned;
    }

    private Write NextWrite()
    {
        Write? deleted = null;
        var kind = _random.Next(100) switch
        {
            < 8 when _deletable.TryDequeue(out deleted) => WriteKind.Delete,
            < 40 => WriteKind.Create,
            < 60 => WriteKind.Set,
            < 80 => WriteKind.SequentialCreate,
            < 95 => WriteKind.Pair,
            _ => WriteKind.EphemeralCreate,
        };
        int number = _writes.Count;
        var write = new Write
        {
            Writer = Name,
            Number = number,
            Kind = kind,
            Path = kind switch
            {
                WriteKind.Create => $"{Root}/n{number:d7}",
                WriteKind.Set => Register,
                WriteKind.SequentialCreate => $"{SequenceParent}/{Name}-",
                WriteKind.Pair => $"{Root}/p{number:d7}",
                WriteKind.EphemeralCreate => $"{EphemeralParent}/{Name}-{number:d7}",
                _ => deleted!.Path,
            },
            ExpectedVersion = kind switch
            {
                WriteKind.Set => RegisterVersion++,
                WriteKind.Pair => PairRegisterVersion++,
                _ => 0,
            },
            SessionId = Session.SessionId,
            SentAt = Stopwatch.GetTimestamp(),
        };
        if (deleted is not null)
            deleted.DeletedBy = write;
        _writes.Add(write);
        return write;
    }

    /// <returns>Whether the writer can continue.</returns>
    private async Task<bool> SendAsync(RawZooKeeperClient client, Write write)
    {
        try
        {
            var error = write.Kind switch
            {
                WriteKind.Create => Acknowledge(
                    write, await client.Create2Async(write.Path, write.Data), created => created.Stat.Czxid),
                WriteKind.Set => Acknowledge(
                    write,
                    await client.SetDataAsync(write.Path, write.Data, write.ExpectedVersion),
                    stat => stat.Mzxid),
                WriteKind.SequentialCreate => AcknowledgeSequential(
                    write,
                    await client.Create2Async(write.Path, write.Data, CreateMode.PersistentSequential)),
                WriteKind.Pair => AcknowledgePair(write, await client.MultiAsync(
                    MultiOperation.Create(write.Path, write.Data),
                    MultiOperation.SetData(PairRegister, write.Data, write.ExpectedVersion))),
                WriteKind.Delete => Acknowledge(write, await client.DeleteAsync(write.Path, 0), _ => 0),
                WriteKind.EphemeralCreate => Acknowledge(
                    write,
                    await client.Create2Async(write.Path, write.Data, CreateMode.Ephemeral),
                    created => created.Stat.Czxid),
                _ => throw new UnreachableException(),
            };
            if (error == ErrorCode.Ok)
                return true;
            write.Outcome = WriteOutcome.Failed;
            Errors.Enqueue($"{error} to {write}");
            return false;
        }
        catch (ConnectionLostException)
        {
            return false;
        }
    }

    private ErrorCode Acknowledge<T>(Write write, Reply<T> reply, Func<T, long> zxid)
    {
        if (!reply.IsOk)
            return reply.Error;
        write.Zxid = zxid(reply.Value);
        write.Outcome = WriteOutcome.Acknowledged;
        Assert.True(
            reply.Zxid >= write.Zxid, $"the reply's header says 0x{reply.Zxid:x}, which is before its own {write}");
        if (write.Kind == WriteKind.Create)
            _deletable.Enqueue(write);
        return ErrorCode.Ok;
    }

    private ErrorCode AcknowledgeSequential(Write write, Reply<CreatedZnode> reply)
    {
        var error = Acknowledge(write, reply, created => created.Stat.Czxid);
        if (error == ErrorCode.Ok)
            write.CreatedPath = reply.Value.Path;
        return error;
    }

    private ErrorCode AcknowledgePair(Write write, Reply<IReadOnlyList<MultiResult>> reply)
    {
        if (!reply.IsOk)
            return reply.Error;
        // The failed part is between those that were undone and those that were not tried.
        var failure = reply.Value.FirstOrDefault(
            result => result.Error is not (ErrorCode.Ok or ErrorCode.RuntimeInconsistency));
        if (failure is not null)
            return failure.Error;
        return Acknowledge(write, reply, results => results[1].Stat!.Value.Mzxid);
    }
}
