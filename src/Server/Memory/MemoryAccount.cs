namespace Coordination.Server.Memory;

/// <summary>A connection or a subscription that holds memory of a <see cref="MemoryBudget"/>.</summary>
internal interface IMemoryHolder
{
    /// <summary>The memory of the events and values that wait for the holder. Others may share them. Called without a lock.
    /// </summary>
    long MeasureBacklog();

    /// <summary>Gives up the memory at once, without blocking. Called without a lock.</summary>
    /// <param name="cause">The rule that applies.</param>
    /// <param name="bytes">The memory of the holder, including its backlog.</param>
    void Disconnect(DisconnectCause cause, long bytes);
}

internal enum DisconnectCause
{
    /// <summary>The client has stopped reading, or has stopped within a large request.</summary>
    Stalled,

    /// <summary>The client reads, but its backlog has grown beyond a limit.</summary>
    Behind,

    /// <summary>The budget is used up, and the client's application holds the most.</summary>
    Largest,
}

/// <summary>The memory that only one holder retains.</summary>
internal sealed class MemoryAccount : IDisposable
{
    /// <summary>The unit of all amounts. Most connections never hold this much, and so never take the budget's lock.</summary>
    public const long Step = 8 << 10;

    /// <summary>The objects of a connection, and the buffers that it keeps while it is idle.</summary>
    public const int ConnectionOverhead = 32 << 10;

    // What a busy connection has in transit without any large request or response.
    private const long UsualTransit = 128 << 10;

    private readonly MemoryBudget _budget;

    public MemoryAccount(MemoryBudget budget, string principal, IMemoryHolder holder, int overhead = 0)
    {
        Overhead = overhead;
        _budget = budget;
        Principal = principal;
        Holder = holder;
        budget.Open(this);
    }

    public string Principal { get; set; }

    public IMemoryHolder Holder { get; }

    /// <summary>Its part of <see cref="MemoryBudget.Overhead"/>.</summary>
    public int Overhead { get; }

    /// <summary>The wait until the client has received a chunk.</summary>
    public ClientWait Sending { get; } = new();

    /// <summary>The wait for the next chunk of a large request.</summary>
    public ClientWait Receiving { get; } = new();

    /// <summary>Whether the holder's requests are slowed down, so that its watches grow more slowly.</summary>
    public bool IsSlowed => IsAmongLargest && _budget.IsUnderPressure;

    /// <summary>For how many checks of the budget the silo has waited for the client.</summary>
    public int StalledChecks => Math.Max(Sending.Checks, Receiving.Checks);

    // The budget's lock guards all changes of the following properties.

    /// <summary>Memory that waiting does not free, such as watches.</summary>
    internal long Lasting { get; set; }

    /// <summary>The buffers of requests and responses.</summary>
    internal long Transit { get; set; }

    /// <summary>The room for a large request or response, which <see cref="Transit"/> then fills.</summary>
    internal long Reserved { get; set; }

    /// <summary>The application for which <see cref="LargeTransit"/> counts. A login can change the principal meanwhile.</summary>
    internal string? ChargedPrincipal { get; set; }

    internal bool IsAmongLargest { get; set; }

    internal bool IsClosed { get; set; }

    internal long CountedTransit => Math.Max(Transit, Reserved);

    internal long LargeTransit => CountedTransit > UsualTransit ? CountedTransit : 0;

    internal long Bytes => Lasting + CountedTransit;

    /// <summary>Reports what the holder retains now. The caller holds no lock, because this may disconnect any holder.</summary>
    public void Update(long lasting, long transit = 0)
    {
        lasting -= lasting % Step;
        transit -= transit % Step;
        if (lasting != Lasting || transit != Transit)
            _budget.Change(this, lasting, transit);
    }

    public void Dispose() => _budget.Close(this);
}

/// <summary>Measures how long the silo waits for a client.</summary>
/// <remarks>The unit is a check of the budget, so that a pause of the silo does not count.</remarks>
internal sealed class ClientWait
{
    // 0 while the silo does not wait.
    private int _checks;

    public int Checks => Math.Max(0, Volatile.Read(ref _checks) - 1);

    /// <summary>Begins a wait, also in place of the current one.</summary>
    public void Begin() => Volatile.Write(ref _checks, 1);

    public void End() => Volatile.Write(ref _checks, 0);

    public void CountCheck()
    {
        int checks = Volatile.Read(ref _checks);
        if (checks > 0)
            Interlocked.CompareExchange(ref _checks, checks + 1, checks);
    }
}
