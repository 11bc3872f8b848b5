using System.Diagnostics;
using Coordination.Engine.Validation;
using Coordination.Server.Writing;

namespace Coordination.Server.Forwarding;

/// <summary>The requests of a <see cref="WritePipeline"/> that wait for the <see cref="Forwarder"/>.</summary>
internal sealed class ForwardQueue(PipelineGate gate, PipelineCapacity capacity, WriteValidator validator)
{
    private readonly List<ForwardedWrite> _writes = [];
    private long _firstSubmitted;

    /// <summary>Called under the gate when there are requests to take, or the pipeline is stopped. It must not block.</summary>
    public Action Wake { get; set; } = static () => { };

    public bool IsEmpty => Count == 0;

    public int Count
    {
        get
        {
            lock (gate)
                return _writes.Count;
        }
    }

    public WriteSettings Settings => new(validator.HasRoomToGrow, validator.IsTimeToLiveEnabled);

    /// <inheritdoc cref="WriteValidator.BeginsEpoch"/>
    public bool BeginsEpoch => validator.BeginsEpoch;

    /// <inheritdoc cref="WriteValidator.CreateForLeader"/>
    public WriteValidator CreateLeaderValidator(bool beginsEpoch) => validator.CreateForLeader(beginsEpoch);

    /// <remarks>The caller holds the gate.</remarks>
    public void Add(ForwardedWrite[] writes)
    {
        bool isFirst = _writes.Count == 0;
        if (isFirst)
            _firstSubmitted = Stopwatch.GetTimestamp();
        foreach (var write in writes)
        {
            write.SubmittedAt = _firstSubmitted;
            capacity.Add(write.Encoded.Length);
        }
        _writes.AddRange(writes);
        if (isFirst)
            Wake();
    }

    /// <summary>Takes the requests that were submitted since the last call. They count as in flight until they are
    /// released.</summary>
    public void Take(List<ForwardedWrite> writes)
    {
        lock (gate)
        {
            writes.AddRange(_writes);
            _writes.Clear();
        }
    }

    public void Release(int requests, long bytes)
    {
        lock (gate)
            capacity.Remove(requests, bytes);
    }
}
