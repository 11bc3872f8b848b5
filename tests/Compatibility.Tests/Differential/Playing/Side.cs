using System.Globalization;
using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Generating;
using Coordination.Compatibility.Tests.Differential.Steps;
using IPEndPoint = System.Net.IPEndPoint;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>One server with the sessions of a sequence.</summary>
internal sealed class Side(IPEndPoint server, string root) : IAsyncDisposable
{
    public const int Sessions = 3;

    /// <summary>The maximum timeout with the default tick, so that no session expires on a busy machine.</summary>
    public const int SessionTimeoutMilliseconds = 40_000;

    public static readonly TimeSpan MaxEndTime = TimeSpan.FromSeconds(60);

    private readonly SessionSlot[] _slots = [.. Enumerable.Range(0, Sessions).Select(_ => new SessionSlot())];
    private readonly List<long> _sessionIds = [];
    private readonly List<long> _writeZxids = [];
    private readonly List<long> _stepZxids = [];

    public async Task<Received> PlayAsync(Step step)
    {
        _stepZxids.Clear();
        await step.PlayAsync(this);
        // Notifications arrive before later replies, so all of them have arrived before the response to a ping.
        if (step.MayNotify)
            await PingAllAsync();
        foreach (var slot in _slots)
        {
            slot.AddNotifications(Short);
            if (slot.Client is not null && !slot.IsConnected)
                await slot.DetachAsync(Short);
        }

        return new Received([.. _slots.Select(slot => slot.TakeItems())], [.. _stepZxids]);
    }

    public string Full(string path) => path switch
    {
        PathSource.Null => null!,
        _ when path.StartsWith('~') => root + path[1..],
        _ when path.StartsWith(PathSource.Quota, StringComparison.Ordinal) => path.Replace("~", root),
        _ => path,
    };

    public string Short(string path) =>
        path.StartsWith(root, StringComparison.Ordinal) ? $"~{path[root.Length..]}"
        : path.StartsWith("/zookeeper/quota/", StringComparison.Ordinal) ? path.Replace(root, "~")
        : path;

    /// <summary>Returns a name that is the same on both servers: the index of the session in the order of opening.</summary>
    public string NameOfSession(long id)
    {
        if (id == 0)
            return "none";
        int place = _sessionIds.IndexOf(id);
        return place >= 0 ? $"s{place}" : string.Create(CultureInfo.InvariantCulture, $"unknown 0x{id:x}");
    }

    /// <summary>Returns the zxid of an earlier change of the sequence; 0 if there is none.</summary>
    public long WriteZxid(int changesAgo) => changesAgo < _writeZxids.Count ? _writeZxids[^(changesAgo + 1)] : 0;

    /// <summary>Returns the connection of a session, and connects if necessary; null if the server rejects it.</summary>
    public async Task<RawZooKeeperClient?> GetConnectionAsync(int session)
    {
        var slot = _slots[session];
        if (slot.IsConnected)
            return slot.Client;
        await slot.DetachAsync(Short);
        await ConnectAsync(slot, Parameters(slot));
        return slot.Client;
    }

    public async Task ReattachAsync(int session, AttachKind kind, int timeoutMilliseconds)
    {
        var slot = _slots[session];
        if (kind is AttachKind.AfterDisconnecting or AttachKind.WithWrongPassword or AttachKind.WithoutPassword)
        {
            slot.Client?.Disconnect();
            await slot.DetachAsync(Short);
        }

        var parameters = Parameters(slot) with { SessionTimeout = TimeSpan.FromMilliseconds(timeoutMilliseconds) };
        parameters = kind switch
        {
            AttachKind.WithWrongPassword or AttachKind.WithWrongPasswordWhileConnected =>
                parameters with { Password = [.. parameters.Password!.Select(b => (byte)~b)] },
            AttachKind.WithoutPassword => parameters with { Password = null },
            AttachKind.WithLaterZxid => parameters with { LastZxidSeen = long.MaxValue },
            _ => parameters,
        };
        await ConnectAsync(slot, parameters);
    }

    public async Task ForgetAsync(int session)
    {
        await _slots[session].DetachAsync(Short);
        _slots[session].ForgetSession();
    }

    /// <summary>Adds the reply to a request or the end of the connection.</summary>
    public async Task AddReplyAsync(int session, RawZooKeeperClient client, string label, Task<ReceivedReply> pending)
    {
        var slot = _slots[session];
        try
        {
            var reply = await pending;
            slot.AddReply(reply.Arrival, Item.Reply(label, reply.Error, reply.Content));
            if (reply.WriteZxid is { } zxid)
            {
                _writeZxids.Add(zxid);
                _stepZxids.Add(zxid);
            }

            foreach (var result in reply.Results)
                slot.AddReply(reply.Arrival, Item.Reply(result.Label, result.Error, result.Content));
        }
        catch (Exception exception) when (exception is ConnectionLostException or ProtocolViolationException)
        {
            if (ReferenceEquals(client, slot.Client))
                slot.AddEnd();
        }
        catch (TimeoutException)
        {
            slot.Add(Item.End("the server did not close the connection"));
        }
    }

    /// <summary>Closes the attached sessions. The others expire.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var slot in _slots)
        {
            try
            {
                if (slot.IsConnected)
                    await slot.Client!.CloseSessionAsync();
            }
            catch (Exception exception) when (exception is ConnectionLostException or ProtocolViolationException
                or TimeoutException)
            {
                // The sequence is over, so nothing is compared.
            }

            await slot.DetachAsync(Short);
        }
    }

    private static ConnectParameters Parameters(SessionSlot slot) => new()
    {
        SessionTimeout = TimeSpan.FromMilliseconds(SessionTimeoutMilliseconds),
        SessionId = slot.SessionId,
        Password = slot.SessionId == 0 ? new byte[16] : slot.Password,
        LastZxidSeen = slot.Client?.LastZxidSeen ?? slot.LastZxidSeen,
    };

    private async Task ConnectAsync(SessionSlot slot, ConnectParameters parameters)
    {
        try
        {
            var client = await RawZooKeeperClient.ConnectAsync(server, parameters);
            await ReplaceAsync(slot, client);
            if (!_sessionIds.Contains(client.SessionId))
                _sessionIds.Add(client.SessionId);
            slot.Attach(
                client, $"attached {NameOfSession(client.SessionId)} timeout={client.SessionTimeout.TotalMilliseconds}");
        }
        catch (SessionExpiredException)
        {
            slot.Add(Item.End("the session has expired"));
            // A silo reports an open session as expired if the client has seen a later zxid.
            if (parameters.LastZxidSeen != long.MaxValue
                && parameters.Password is not null && parameters.Password.AsSpan().SequenceEqual(slot.Password))
                slot.ForgetSession();
        }
        catch (ConnectionLostException)
        {
            slot.Add(Item.End("the connection was refused"));
        }
    }

    private async Task ReplaceAsync(SessionSlot slot, RawZooKeeperClient successor)
    {
        if (slot.Client is { } last && successor.SessionId == slot.SessionId
            && await Task.WhenAny(last.Ended, Task.Delay(MaxEndTime)) != last.Ended)
        {
            slot.Add(Item.End("the session has two connections"));
        }

        await slot.DetachAsync(Short);
    }

    private Task PingAllAsync() => Task.WhenAll(_slots.Where(slot => slot.IsConnected).Select(slot => PingAsync(slot.Client!)));

    private static async Task PingAsync(RawZooKeeperClient client)
    {
        try
        {
            await client.PingAsync();
        }
        catch (Exception exception) when (exception is ConnectionLostException or ProtocolViolationException)
        {
            // The end of the connection is added with the other items.
        }
    }
}
