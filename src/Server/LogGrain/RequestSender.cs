namespace Coordination.Server.LogGrain;

/// <summary>Sends a silo's requests to the sequencer grain. A reply only says whether the writer has taken them. Their outcomes
/// are in the rows that the <see cref="RowPoller"/> receives.</summary>
internal sealed class RequestSender(GrainCaller logGrain, SequencerFinder sequencers, TimeProvider time)
{
    private readonly Lock _lock = new();
    private Guid _refusedTerm;
    private long _acceptedAt;

    /// <summary>Raised when <see cref="IsRefused"/> has changed. A handler must not block.</summary>
    public event Action? Refused;

    /// <summary>The time since a writer last accepted requests or a probe.</summary>
    public TimeSpan WriterSilence => time.GetElapsedTime(Volatile.Read(ref _acceptedAt));

    /// <summary>Whether a call with requests of a term has failed, or has reached an activation that does not write it.</summary>
    public bool IsRefused(Guid term)
    {
        lock (_lock)
            return _refusedTerm == term;
    }

    /// <param name="requests">A <see cref="Forwarding.ForwardMessage"/>.</param>
    public void Send(Guid term, byte[] requests) => _ = SendAsync(sequencers.Find(term) ?? logGrain, term, requests);

    /// <summary>Finds out whether the log grain still writes a term.</summary>
    public void Probe(Guid term) => _ = SendAsync(logGrain, term, []);

    private async Task SendAsync(GrainCaller caller, Guid term, byte[] requests)
    {
        // The timeout ends the wait.
        var (reply, _) = await caller.CallAsync(MessageKind.Requests, term, requests, CancellationToken.None);
        if (reply is { IsAccepted: true })
        {
            Volatile.Write(ref _acceptedAt, time.GetTimestamp());
            return;
        }
        lock (_lock)
            _refusedTerm = term;
        Refused?.Invoke();
    }
}
