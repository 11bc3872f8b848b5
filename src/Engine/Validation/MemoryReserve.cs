using Coordination.Engine.Requests;
using Coordination.Engine.Security;

namespace Coordination.Engine.Validation;

/// <summary>Admits the few writes above the memory limit that locks, elections and the membership of Orleans clusters need. A
/// cluster that could not write them would neither fail over nor restart, and so could not delete what fills the tree.</summary>
/// <remarks>It remembers the znodes that it has admitted, and counts each while it exists. That is not in the log, so a new writer
/// begins with a whole reserve.</remarks>
internal sealed class MemoryReserve(InFlightChanges changes)
{
    private const int MaxSmallBytes = 4 << 10;
    // The znode in the tree, and its entry here.
    private const int BytesPerZnode = 256;
    private const int SharesPerReserve = 8;
    private const int ChecksPerWrite = 2;
    private const int ChecksPerShortage = 64;
    private const int MaxFruitlessSweeps = 8;
    private const long KeptMilliseconds = 60_000;

    private readonly Dictionary<string, Account> _accounts = [];
    private readonly Queue<Account> _rotation = new();
    private long _used;
    private long _lastUse;

    /// <summary>The size of the reserve in bytes. A principal can use an eighth.</summary>
    public long Size { get; set; }

    /// <summary>Notes a write that needs no reserve. After a minute of only those, the limit no longer holds.</summary>
    public void NoteRoom(long time)
    {
        if (_accounts.Count == 0 || Math.Abs(time - _lastUse) < KeptMilliseconds)
            return;
        _accounts.Clear();
        _rotation.Clear();
        _used = 0;
    }

    /// <summary>Admits the creation or the growth of a znode, if it is one of the needed kinds and there is room.</summary>
    /// <param name="caller">The client.</param>
    /// <param name="path">The path.</param>
    /// <param name="dataLength">The length of the new data.</param>
    /// <param name="aclLength">The length of the encoded ACL.</param>
    /// <param name="isEphemeral">Whether the znode ends with a session.</param>
    /// <param name="time">The time of the entry.</param>
    public bool TryTake(Caller caller, ReadOnlySpan<byte> path, int dataLength, int aclLength, bool isEphemeral, long time)
    {
        _lastUse = time;
        int bytes = path.Length + dataLength + aclLength;
        bool isNeeded = IsMembership(path) || (isEphemeral && bytes <= MaxSmallBytes);
        if (Size == 0 || !(isNeeded || (dataLength == 0 && bytes <= MaxSmallBytes)))
            return false;
        // An empty znode may be a parent, or a leak. So such znodes leave half of the room to the others.
        long size = isNeeded ? Size : Size / 2;
        var account = AccountOf(Principal.Of(caller.SharingIdentities));
        byte[] key = path.ToArray();
        bytes += BytesPerZnode;
        Sweep(account, ChecksPerWrite);
        SweepNext(account, ChecksPerWrite);
        // A sweep that frees something has been paid for by the write that took it, so only the others are limited.
        for (int fruitless = 0; account.Bytes + bytes > size / SharesPerReserve && fruitless < MaxFruitlessSweeps / 2;)
            fruitless += Sweep(account, ChecksPerShortage) ? 0 : 1;
        for (int fruitless = 0; _used + bytes > size && fruitless < MaxFruitlessSweeps;)
            fruitless += SweepNext(account, ChecksPerShortage) ? 0 : 1;
        bool isKnown = account.Znodes.TryGetValue(key, out int before);
        int added = bytes - before;
        if (account.Bytes + added > size / SharesPerReserve || _used + added > size)
            return false;
        if (!isKnown)
            account.Order.Enqueue(key);
        account.Znodes[key] = bytes;
        account.Bytes += added;
        _used += added;
        return true;
    }

    // ROOT/clusters/CLUSTER/members and ROOT/clusters/CLUSTER/heartbeats/SILO.
    private static bool IsMembership(ReadOnlySpan<byte> path)
    {
        var table = path.EndsWith("/members"u8) ? path : ZnodePath.ParentOf(path);
        return (table.Length == path.Length || table.EndsWith("/heartbeats"u8))
            && ZnodePath.ParentOf(table) is { IsEmpty: false } cluster && ZnodePath.ParentOf(cluster).EndsWith("/clusters"u8);
    }

    private Account AccountOf(string principal)
    {
        if (_accounts.TryGetValue(principal, out var account))
            return account;
        _accounts.Add(principal, account = new Account(principal));
        _rotation.Enqueue(account);
        return account;
    }

    // Also the accounts of clients that write no more must give back their room.
    private bool SweepNext(Account current, int checks)
    {
        var account = _rotation.Dequeue();
        bool hasFreed = Sweep(account, checks);
        if (account.Bytes > 0 || account == current)
            _rotation.Enqueue(account);
        else
            _accounts.Remove(account.Principal);
        return hasFreed;
    }

    // Stops counting znodes that were deleted, or whose write was never committed. Returns whether there were any.
    private bool Sweep(Account account, int checks)
    {
        long before = _used;
        for (int left = Math.Min(checks, account.Order.Count); left > 0; left--)
        {
            byte[] path = account.Order.Dequeue();
            if (changes.TryGetZnode(path, out _))
            {
                account.Order.Enqueue(path);
                continue;
            }
            account.Znodes.Remove(path, out int bytes);
            account.Bytes -= bytes;
            _used -= bytes;
        }
        return _used < before;
    }

    private sealed class Account(string principal)
    {
        public string Principal => principal;

        public Dictionary<byte[], int> Znodes { get; } = new(ByteSequenceComparer.Instance);

        /// <summary>The keys of <see cref="Znodes"/>, in the order in which they are checked.</summary>
        public Queue<byte[]> Order { get; } = new();

        public long Bytes { get; set; }
    }
}
