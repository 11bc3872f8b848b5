namespace Coordination.Server.LogGrain;

/// <summary>Asks the log grain for its silo, and returns the way to the sequencer there; null if it cannot be called yet.</summary>
/// <remarks>It can fail with any exception, or never complete.</remarks>
internal delegate Task<GrainCall?> SequencerSearch();

/// <summary>Finds the sequencer grain of a term's writer.</summary>
/// <remarks>A failed call with requests ends the term. So a silo uses a sequencer only after that has accepted a probe of the term,
/// and sends its requests through the log grain until then. Both ways lead to one inbox, which restores their order.</remarks>
internal sealed class SequencerFinder(SequencerSearch search, MessageSealer sealer, TimeProvider time)
{
    private static readonly TimeSpan _searchInterval = TimeSpan.FromSeconds(1);

    // The last search. Only the commit thread uses these fields.
    private Guid _term;
    private long _began;
    private Task<GrainCaller?> _found = Task.FromResult<GrainCaller?>(null);

    /// <summary>Returns the way to the sequencer of a term. If none is known, it returns null and searches in the background.
    /// </summary>
    public GrainCaller? Find(Guid term)
    {
        if (term == _term && !_found.IsCompleted)
            return null;
        if (term == _term && (_found.Result is not null || time.GetElapsedTime(_began) < _searchInterval))
            return _found.Result;
        _term = term;
        _began = time.GetTimestamp();
        _found = SearchAsync(term);
        return null;
    }

    private async Task<GrainCaller?> SearchAsync(Guid term)
    {
        GrainCall? call;
        try
        {
            call = await search().WaitAsync(_searchInterval, time);
        }
        catch (Exception)
        {
            // Whatever the cause is, the requests continue to pass the log grain.
            return null;
        }
        if (call is null)
            return null;
        var caller = new GrainCaller(call, sealer, time);
        // The timeout ends the wait.
        var (reply, _) = await caller.CallAsync(MessageKind.Requests, term, [], CancellationToken.None);
        return reply is { IsAccepted: true } ? caller : null;
    }
}
