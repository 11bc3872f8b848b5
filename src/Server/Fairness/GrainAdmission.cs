using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Server.Memory;

namespace Coordination.Server.Fairness;

/// <summary>Admits the writes of grain calls. They have no connection, so a flow exists while it has calls.</summary>
internal sealed class GrainAdmission(WriteAdmission admission, MemoryBudget memory)
{
    /// <summary>A call in progress, without its arguments: its message, its contexts and its tasks.</summary>
    public const int MemoryPerCall = 4 << 10;

    private const int MemoryPerIdentity = 64;
    // What each call adds to the length of the queue, beside its own.
    private const int LengthPerCall = 2 << 10;

    // A little less than Orleans' timeout for responses, after which no caller waits.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(25);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Principal, long Session, string Key), (WriteFlow Flow, int Calls)> _flows = [];
    private long _waitingLength;
    private long _waitingBytes;

    /// <summary>Waits until the caller is admitted, and then writes.</summary>
    /// <param name="key">The path or the counter, which tells callers without a session apart.</param>
    /// <param name="length">The length of the path and the data.</param>
    /// <param name="write">Submits the write, which completes the grant.</param>
    /// <param name="overhead">The memory of the operation beside its length.</param>
    /// <exception cref="TimeoutException">The write was not admitted, and is never applied.</exception>
    public async Task<T> RunAsync<T>(Caller caller, string key, int length, Func<WriteGrant, Task<T>> write, long overhead = 0)
    {
        var id = (Principal.Of(caller.SharingIdentities), caller.SessionId, caller.SessionId == 0 ? key : "");
        // Each call has its own copy of the ticket.
        long ticket = caller.Identities.Sum(static identity => MemoryPerIdentity + (2L * (identity.Id?.Length ?? 0)));
        long bytes = MemoryPerCall + length + overhead + ticket;
        long admitted = 0;
        var flow = Enter(id);
        try
        {
            int cost = flow.CostOf(length);
            var grant = admission.TryAdmit(flow, cost) ?? await WaitAsync(flow, cost, length + LengthPerCall, bytes)
                ?? throw new TimeoutException($"the write of {key} was not applied: too many earlier writes wait");
            admitted = bytes;
            memory.AddOverhead(admitted);
            return await write(grant);
        }
        finally
        {
            memory.AddOverhead(-admitted);
            Leave(id);
        }
    }

    // Orleans has read a call before it waits here, so no socket holds its sender back. A quiet caller does not wait, and one whose
    // first call waits has twice the room of the others. The length limits the wait for the log. The memory has a limit of its own,
    // because it is many times the length for a multi of small operations, or with a large ticket.
    private async Task<WriteGrant?> WaitAsync(WriteFlow flow, int cost, int length, long bytes)
    {
        long lengthOfOthers = Interlocked.Add(ref _waitingLength, length) - length;
        long bytesOfOthers = Interlocked.Add(ref _waitingBytes, bytes) - bytes;
        int divisor = flow.Waiting == 0 ? 2 : 4;
        bool hasRoom = lengthOfOthers <= memory.MinLimit / divisor && bytesOfOthers <= memory.Limit / divisor
            && memory.Used + bytes <= memory.Target;
        long counted = hasRoom ? bytes : 0;
        memory.AddUnowned(counted);
        try
        {
            return hasRoom ? await admission.AdmitAsync(flow, cost, _timeout, CancellationToken.None) : null;
        }
        finally
        {
            memory.AddUnowned(-counted);
            Interlocked.Add(ref _waitingLength, -length);
            Interlocked.Add(ref _waitingBytes, -bytes);
        }
    }

    private WriteFlow Enter((string Principal, long Session, string) id)
    {
        lock (_lock)
        {
            var (flow, calls) = _flows.GetValueOrDefault(id);
            flow ??= admission.Open(id.Principal, id.Session);
            _flows[id] = (flow, calls + 1);
            return flow;
        }
    }

    private void Leave((string, long, string) id)
    {
        lock (_lock)
        {
            _flows.Remove(id, out var entry);
            if (entry.Calls > 1)
                _flows[id] = (entry.Flow, entry.Calls - 1);
            else
                entry.Flow.Dispose();
        }
    }
}
