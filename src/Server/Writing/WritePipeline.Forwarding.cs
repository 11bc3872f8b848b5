using System.Diagnostics;
using Coordination.Engine.Validation;
using Coordination.Server.Forwarding;

namespace Coordination.Server.Writing;

// In an ensemble, the leader validates. The pipeline then only limits the requests and queues them for the Forwarder.
internal sealed partial class WritePipeline
{
    private readonly List<ForwardedWrite> _forwarded = [];
    // Null while the pipeline validates.
    private volatile Action? _wakeForwarder;
    private long _firstSubmitted;

    internal bool IsStopped => Volatile.Read(ref _stopped);

    /// <summary>Whether <see cref="TakeForwarded"/> would return requests.</summary>
    internal bool HasForwarded
    {
        get
        {
            lock (_gate)
                return _forwarded.Count > 0;
        }
    }

    internal WriteSettings Settings => new(_validator.HasRoomToGrow, _validator.IsTimeToLiveEnabled);

    /// <inheritdoc cref="WriteValidator.CreateForLeader"/>
    internal WriteValidator CreateLeaderValidator(bool beginsEpoch) => _validator.CreateForLeader(beginsEpoch);

    /// <summary>Ends validation for good. The requests in flight are forwarded first, so no batch may be taken and
    /// undecided.</summary>
    /// <param name="wake">Called when there are requests to take, or the pipeline is stopped. It must not block.</param>
    internal void BeginForwarding(Action wake)
    {
        lock (_gate)
        {
            var batches = AllInFlight(null).ToList();
            var items = batches.SelectMany(static batch => batch.Items);
            var writes = ForwardedWrite.Encode([.. items.Select(static item => item.Request)]);
            batches.ForEach(static batch => batch.Dispose());
            Reset();
            _wakeForwarder = wake;
            Forward(writes);
        }
    }

    /// <summary>Takes the requests that were submitted since the last call. They count as in flight until they are
    /// released.</summary>
    internal void TakeForwarded(List<ForwardedWrite> writes)
    {
        lock (_gate)
        {
            writes.AddRange(_forwarded);
            _forwarded.Clear();
        }
    }

    internal void Release(int requests, long bytes)
    {
        lock (_gate)
            _capacity.Remove(requests, bytes);
    }

    private void Forward(ForwardedWrite[] writes)
    {
        bool isFirst = _forwarded.Count == 0;
        if (isFirst)
            _firstSubmitted = Stopwatch.GetTimestamp();
        foreach (var write in writes)
        {
            write.SubmittedAt = _firstSubmitted;
            _capacity.Add(write.Encoded.Length);
        }
        _forwarded.AddRange(writes);
        if (isFirst)
            _wakeForwarder!();
    }
}
