using Coordination.Server.Forwarding;
using Coordination.Server.Writing;
using Coordination.Storage;
using Microsoft.Extensions.Logging;

namespace Coordination.Server.LogGrain;

/// <summary>The object of the sequencer grain during one term. It puts the writes of all silos into one order, validates them,
/// issues their zxids and the suffixes of sequential znodes, and hands complete rows to the log grain's side.</summary>
/// <remarks>Validation reads the tree without a lock, so it runs on the commit thread, and not in a turn of the grain. The
/// activation only fills the inbox, through the <see cref="SequencerEndpoint"/>. So a deactivation loses and resets nothing.
/// </remarks>
internal sealed class WriteSequencer : IDisposable
{
    private readonly SequencerEndpoint _endpoint;
    private readonly Replica _replica;
    private readonly WritePipeline _pipeline;
    private readonly TermPacing _pacing;
    private readonly LeaderWriter _validation;

    /// <param name="inbox">The inbox of the term, which is open at the endpoint. The sequencer closes it at its own end.</param>
    /// <param name="log">Receives the rows.</param>
    public WriteSequencer(
        RequestInbox inbox, SequencerEndpoint endpoint, IAppendLink log, Replica replica, WritePipeline pipeline, TermRules rules,
        TimeProvider time, ILogger logger)
    {
        Inbox = inbox;
        _endpoint = endpoint;
        _replica = replica;
        _pipeline = pipeline;
        _pacing = new TermPacing(inbox, time);
        var validator = pipeline.Forwarded.CreateLeaderValidator(rules.BeginsEpoch);
        _validation = new LeaderWriter(TermRole.OnlyTerm, replica, validator, log, rules, time, logger) { Mark = inbox.Term };
    }

    public Guid Term => Inbox.Term;

    public RequestInbox Inbox { get; }

    /// <summary>Validates the requests that are due, and hands their rows over. All earlier rows must be applied.</summary>
    public void Order()
    {
        foreach (var message in _pacing.TakeIfDue())
            _validation.Receive(message);
        _validation.Advance(_replica.Tail, _pipeline.HasRoomToGrow && _pipeline.HasRoomOnDisk);
        _validation.AppendHashedRows();
        if (!_validation.HasOpenRow)
            return;
        _validation.CloseRow();
        _validation.AppendHashedRows();
    }

    /// <summary>Call it after the commit of the rows, before their clients are answered.</summary>
    public void Committed(TimeSpan duration, long bytes) => _pacing.Committed(duration, bytes, _pipeline.Forwarded.Count);

    /// <summary>Returns the time until the next call of <see cref="Order"/>, unless requests arrive earlier.</summary>
    public TimeSpan FindWait(TimeSpan longest) => _pacing.Left ?? (_validation.HasRequests ? Forwarder.StepInterval : longest);

    public void Dispose()
    {
        _endpoint.CloseInbox(Inbox);
        _validation.Dispose();
    }
}
