using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;

namespace Coordination.Cluster.Tests.Histories.Clients;

/// <summary>The numbered writes of a session that its client may send again, in the order of their numbers: all without a response,
/// and some recent ones with a response.</summary>
internal sealed class NumberedWrites(Random random)
{
    private const int MaxRetained = 40;

    private readonly List<NumberedWrite> _kept = [];
    private long _lastNumber;

    public Task<Operation> SendAsync(RecordedConnection connection, WriteRequest request)
    {
        while (_kept.Count > 0 && _kept[0].HasResponse && (_kept.Count > MaxRetained || random.Next(2) == 0))
            _kept.RemoveAt(0);
        var write = new NumberedWrite(++_lastNumber, request);
        _kept.Add(write);
        return SendAsync(connection, write);
    }

    /// <summary>After a reconnect, sends all writes without a response again, and some others. No other write may be sent
    /// before.</summary>
    public void SendAgain(RecordedConnection connection)
    {
        foreach (var write in _kept)
        {
            if (!write.HasResponse || (!write.IsRejected && random.Next(3) == 0))
                _ = SendAsync(connection, write);
        }
    }

    /// <summary>Sends a random recent write again, with or without a response to it.</summary>
    public void SendOneAgain(RecordedConnection connection)
    {
        if (_kept.Count > 0 && _kept[random.Next(_kept.Count)] is { IsRejected: false } write)
            _ = SendAsync(connection, write);
    }

    private Task<Operation> SendAsync(RecordedConnection connection, NumberedWrite write)
    {
        var sent = connection.SendAsync(write.Request, new WriteNumber(write.Number, _kept[0].Number));
        write.Attempts.Add(sent);
        return sent;
    }
}
