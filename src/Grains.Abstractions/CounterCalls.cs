using Coordination.Grains.Messages;

namespace Coordination.Grains;

/// <summary>Takes numbers for a session. It sends a ticket only once a silo has asked for one, because silos before 0.4.0 do not
/// have that method.</summary>
internal sealed class CounterCalls
{
    private volatile bool _needsTicket;

    public async Task<NumberBlock> TakeAsync(ISequencerGrain sequencer, string counter, int count, Func<Task<SessionTicket>> ticket)
    {
        try
        {
            if (!_needsTicket)
                return await sequencer.TakeAsync(counter, count).ConfigureAwait(false);
        }
        catch (ZnodeException error) when (error.Code == ErrorCode.SessionClosedRequireSaslAuth)
        {
            _needsTicket = true;
        }
        try
        {
            return await sequencer.TakeAsync(counter, count, await ticket().ConfigureAwait(false)).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is not ZnodeException)
        {
            // The grain may have moved to an older silo.
            _needsTicket = false;
            throw;
        }
    }
}
