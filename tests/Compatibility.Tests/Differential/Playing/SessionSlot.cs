using Coordination.Compatibility.Tests.Differential.Comparing;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>A session of a sequence: its connection and the items that arrived on it.</summary>
internal sealed class SessionSlot
{
    private readonly List<(int Connection, long Arrival, Item Item)> _items = [];
    private int _connection;
    private bool _isEndAdded;

    /// <summary>Null if there is no connection.</summary>
    public RawZooKeeperClient? Client { get; private set; }

    /// <summary>0 if there is no session.</summary>
    public long SessionId { get; private set; }

    public byte[] Password { get; private set; } = [];

    public long LastZxidSeen { get; private set; }

    public bool IsConnected => Client is { EndReason: null };

    /// <summary>Replaces the connection.</summary>
    public void Attach(RawZooKeeperClient client, string description)
    {
        Client = client;
        _connection++;
        _isEndAdded = false;
        SessionId = client.SessionId;
        Password = client.Password;
        _items.Add((_connection, -1, Item.Attached(description)));
    }

    public void Add(Item item) => _items.Add((_connection, long.MaxValue, item));

    public void AddReply(long arrival, Item item) => _items.Add((_connection, arrival, item));

    /// <summary>Adds the end of the connection once.</summary>
    public void AddEnd()
    {
        if (Client?.EndReason is not { } reason || _isEndAdded)
            return;
        _isEndAdded = true;
        Add(Item.End(reason is ProtocolViolationException ? reason.Message : "the connection ended"));
    }

    /// <summary>Adds the notifications that have arrived.</summary>
    public void AddNotifications(Func<string, string> shorten)
    {
        while (Client is not null && Client.Notifications.TryRead(out var notification))
        {
            var shortened = notification with { Path = shorten(notification.Path) };
            _items.Add((_connection, notification.Arrival, Item.Event(shortened)));
        }
    }

    /// <summary>Closes the connection and keeps its items.</summary>
    public async Task DetachAsync(Func<string, string> shorten)
    {
        if (Client is not { } client)
            return;
        AddNotifications(shorten);
        LastZxidSeen = client.LastZxidSeen;
        AddEnd();
        Client = null;
        try
        {
            await client.DisposeAsync();
        }
        catch (ProtocolViolationException)
        {
            // NoteEnd has already added the end of the connection.
        }
    }

    public void ForgetSession()
    {
        SessionId = 0;
        LastZxidSeen = 0;
    }

    /// <summary>Returns and removes all items, in the order of arrival.</summary>
    public IReadOnlyList<Item> TakeItems()
    {
        Item[] items = [.. _items.OrderBy(item => item.Connection).ThenBy(item => item.Arrival).Select(item => item.Item)];
        _items.Clear();
        return items;
    }
}
