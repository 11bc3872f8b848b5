using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Grains.Messages;
using Coordination.Grains.Sessions;
using Coordination.Grains.Znodes;
using Coordination.Server.Activity;
using Coordination.Server.LogGrain;
using Coordination.Server.Writing;
using Orleans;
using Orleans.Runtime;
using Orleans.Runtime.Placement;

namespace Coordination.Grains;

/// <inheritdoc cref="ISequencerGrain"/>
[CollectionAgeLimit(Minutes = 2)]
internal sealed class SequencerGrain(
    SiloWriter writer, ReplicaReader reader, TicketVerifier verifier, ActivityRecorder activity, TermDriver? terms = null)
    : Grain, ISequencerGrain
{
    private const int MaxNumbers = 1_000_000;
    private const int MaxNameLength = 256;

    private static readonly TimeSpan _moveInterval = TimeSpan.FromSeconds(2);

    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (terms is not null)
            this.RegisterGrainTimer(MoveToWriterAsync, new(_moveInterval, _moveInterval) { Interleave = true });
        return Task.CompletedTask;
    }

    public Task<NumberBlock> TakeAsync(string counter, int count) => TakeAsync(counter, count, null);

    public async Task<NumberBlock> TakeAsync(string counter, int count, SessionTicket? ticket)
    {
        if (counter?.Length is null or 0 or > MaxNameLength)
            throw new ArgumentException($"a counter's name must have 1 to {MaxNameLength} characters", nameof(counter));
        // An unpaired surrogate would be stored as a different name.
        if (Encoding.UTF8.GetString(Encoding.UTF8.GetBytes(counter)) != counter)
            throw new ArgumentException("a counter's name must be well-formed Unicode", nameof(counter));
        if (count is < 1 or > MaxNumbers)
            throw new ArgumentException($"a block must have 1 to {MaxNumbers} numbers", nameof(count));
        var caller = await verifier.VerifyAsync(counter, ticket);
        if (!writer.HasRoomToGrow && await reader.LookAsync(counter, 0, state => state.NextOfCounter(counter) == 0))
            throw new ZnodeException(ErrorCode.SystemError, counter, "the silo is above its memory limit, and adds no counter");
        var take = new TakeNumbersOperation(counter, count);
        var reply = await writer.AdmitAndWriteAsync(caller, take, counter, counter.Length);
        var usage = new Usage(1, counter.Length, 0, reply.Error == ErrorCode.Ok ? 0 : 1);
        if (activity.IsSample(usage, out double gap))
            activity.Add(caller, null, default, usage, gap);
        if (reply.Error != ErrorCode.Ok)
            throw new ZnodeException(reply.Error, counter, reply.Zxid);
        return new NumberBlock(reply.FirstNumber, count, reply.Zxid);
    }

    public async Task<long> GetLastZxidAsync()
    {
        await verifier.AdmitAsync("sequencer");
        return await reader.ReadLastZxidAsync("sequencer");
    }

    public async Task<int> GetEpochAsync() => Zxid.EpochOf(await GetLastZxidAsync());

    // Beside the log grain, a call needs no round trip to another silo. The counters are in the log, so nothing else has to move.
    private async Task MoveToWriterAsync(CancellationToken cancellationToken)
    {
        if (terms is not { IsForwarding: true, IsWriter: false })
            return;
        try
        {
            var writer = await GrainFactory.GetGrain<ILogWriterGrain>(0).LocateAsync().WaitAsync(_moveInterval, cancellationToken);
            RequestContext.Set(IPlacementDirector.PlacementHintKey, writer);
            MigrateOnIdle();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or OperationCanceledException)
        {
            // The writer has gone. The grain follows the next one.
        }
    }
}
