using Coordination.Engine.Requests;
using Coordination.Engine.Security;
using Coordination.Server.Memory;

namespace Coordination.Server.Fairness;

/// <summary>Admits the writes of grain calls. They have no connection, so a flow exists while it has calls.</summary>
internal sealed class GrainAdmission(WriteAdmission admission, MemoryBudget memory)
{
    private const int BytesPerCall = 2 << 10;

    // A little less than Orleans' timeout for responses, after which no caller waits.
    private static readonly TimeSpan _timeout = TimeSpan.FromSeconds(25);

    private readonly Lock _lock = new();
    private readonly Dictionary<(string Principal, long Session, string Key), (WriteFlow Flow, int Calls)> _flows = [];
    private long _waitingBytes;

    /// <summary>Waits for the caller's turn, and then writes.</summary>
    /// <param name="key">The path or the counter, which tells callers without a session apart.</param>
    /// <param name="length">The length of the path and the data.</param>
    /// <param name="write">Submits the write, which completes the grant.</param>
    /// <exception cref="TimeoutException">The write was not admitted, and is never applied.</exception>
    public async Task<T> RunAsync<T>(Caller caller, string key, int length, Func<WriteGrant, Task<T>> write)
    {
        var id = (Principal.Of(caller.SharingIdentities), caller.SessionId, caller.SessionId == 0 ? key : "");
        var flow = Enter(id);
        try
        {
            int cost = flow.CostOf(length);
            var grant = admission.TryAdmit(flow, cost) ?? await WaitAsync(flow, cost, length + BytesPerCall)
                ?? throw new TimeoutException($"the write of {key} was not applied: too many earlier writes wait");
            return await write(grant);
        }
        finally
        {
            Leave(id);
        }
    }

    // Orleans has read a call before it waits here, so no socket holds its sender back. A quiet caller does not wait, and one whose
    // first call waits has twice the room of the others.
    private async Task<WriteGrant?> WaitAsync(WriteFlow flow, int cost, int bytes)
    {
        long others = Interlocked.Add(ref _waitingBytes, bytes) - bytes;
        bool hasRoom = others <= memory.MinLimit / (flow.Waiting == 0 ? 2 : 4) && memory.Used + bytes <= memory.Target;
        long counted = hasRoom ? bytes : 0;
        memory.AddUnowned(counted);
        try
        {
            return hasRoom ? await admission.AdmitAsync(flow, cost, _timeout, CancellationToken.None) : null;
        }
        finally
        {
            memory.AddUnowned(-counted);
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
