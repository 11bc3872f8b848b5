using Coordination.Engine.Checkpoint;
using Coordination.Engine.Log;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Clients;
using Coordination.Simulation.Tests.Clusters.Connecting;
using Coordination.Simulation.Tests.Clusters.Database;
using Coordination.Simulation.Tests.Clusters.Scheduling;
using Coordination.Simulation.Tests.Clusters.Silos;
using Coordination.Storage;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>Compares all responses and all states of silos with the log, and checks the guarantees.</summary>
/// <param name="simulator">The simulator.</param>
/// <param name="syncLimit">The maximum staleness of a silo.</param>
internal sealed class InvariantChecker(Simulator simulator, TimeSpan syncLimit)
{
    private readonly Dictionary<(long Session, int Cxid), long> _numbers = [];
    private readonly HashSet<(long Session, int Cxid)> _rejected = [];
    private readonly HashSet<UInt128> _lost = [];
    private readonly HashSet<Guid> _observers = [];
    // The position of the last row of each term of the log grain.
    private readonly Dictionary<Guid, long> _termEnds = [];
    private ReferenceHistory? _history;

    /// <summary>Raised when the format level has been raised.</summary>
    public event Action<int>? Raised;

    /// <summary>The contents of the log.</summary>
    public ReferenceHistory History => _history ??= new ReferenceHistory(simulator, _numbers);

    /// <summary>The highest zxid that was acknowledged to any client.</summary>
    public long Floor { get; private set; }

    /// <summary>How often each guarantee was checked.</summary>
    public CheckCounts Counts { get; } = new();

    /// <summary>Checks a committed row.</summary>
    public void Appended(LogRow row)
    {
        var open = History.State.Sessions.Keys.ToHashSet();
        int epoch = History.State.Epoch;
        int level = History.FormatLevel;
        _lost.Remove(row.Checksum);
        Counts.LongEntries += History.Add(row);
        Counts.Rows++;
        CheckTerm(row);
        if (History.FormatLevel != level)
            Raised?.Invoke(History.FormatLevel);
        // An epoch ends only when its silo does, because no run is long enough to use up its zxids.
        simulator.Check(
            History.State.Epoch == epoch || !_observers.Contains(History.State.EpochSilo) || epoch == 0,
            () => $"{History.State.EpochSilo} is an observer, and has begun epoch {History.State.Epoch}");
        foreach (long id in open)
        {
            if (History.Sessions[id].ClosedAt is not null)
                CheckClosing(id);
        }
        foreach (var node in History.State.Sessions.Values.SelectMany(session => session.Ephemerals))
            simulator.Check(
                History.State.Sessions.ContainsKey(node.EphemeralOwner), () => "an ephemeral has outlived its session");
    }

    private void CheckTerm(LogRow row)
    {
        var term = Decision.TermOf(row.Body);
        if (term == Guid.Empty)
            return;
        Counts.RowsInTerms++;
        if (_termEnds.TryGetValue(term, out long last))
            simulator.Check(row.Position <= last + 1, () => $"term {term} continues at row {row.Position}, after its end");
        else
            Counts.Terms++;
        _termEnds[term] = row.Position;
    }

    /// <summary>Continues with the rows of a restored database. The clients that have seen lost rows are replaced.</summary>
    public void Restored(IReadOnlyList<LogRow> rows)
    {
        Counts.Restores++;
        _rejected.Clear();
        _lost.UnionWith(History.Checksums);
        var before = History;
        _history = new ReferenceHistory(simulator, _numbers);
        foreach (var row in rows)
        {
            _lost.Remove(row.Checksum);
            History.Add(row);
        }
        foreach (var (id, session) in History.Sessions)
        {
            session.MayBeClosed = true;
            if (!before.Sessions.TryGetValue(id, out var earlier))
                continue;
            session.EarlierContact = earlier.LastContact;
            // A silo that has not detected the restore yet still has the sessions that lost rows have attached to it.
            session.Silos.UnionWith(earlier.Silos);
        }
        Floor = Math.Min(Floor, History.State.LastZxid);
    }

    /// <summary>Whether a silo has applied a row that a restore has removed.</summary>
    public bool HasLost(SimulatedSilo silo) => _lost.Contains(silo.Replica.Tail.Checksum);

    /// <summary>Checks the state of a silo that has loaded the checkpoint and the log after it.</summary>
    public void Loaded(SimulatedSilo silo)
    {
        Counts.Loads++;
        if (silo.Role == SiloRole.Observer)
            _observers.Add(silo.Replica.Identity);
        CheckState(silo, silo.Replica.Tail.Position, silo.Replica.Tail.Checksum);
    }

    /// <summary>Checks the state of a silo that has applied a row.</summary>
    public void Applied(SimulatedSilo silo, LogRow row) => CheckState(silo, row.Position, row.Checksum);

    /// <summary>Counts an advance of the checkpoint.</summary>
    public void Advanced(CheckpointState state) => Counts.Checkpoints++;

    /// <summary>Checks the decision of a silo to expire a session.</summary>
    public void ExpirationDecided(SimulatedSilo silo, long session)
    {
        simulator.Log($"{silo.Name}: session {session:x} is silent");
        // A silo that has not detected the restore yet can have sessions whose opening was lost.
        if (!History.Sessions.TryGetValue(session, out var logged))
            return;
        logged.ExpirationDecidedAt = simulator.Now;
        simulator.Check(
            silo.Role == SiloRole.Participant || logged.Silos.Contains(silo.Replica.Identity),
            () => $"{silo.Name} is an observer, and judges session {session:x} of another silo");
        simulator.Check(
            silo.World.Network.AllowsExpiration(logged.Timeout, logged.LastContact),
            () => $"{silo.Name} takes session {session:x} for silent, though the database was away");
    }

    /// <summary>Remembers the number of a request.</summary>
    public void RequestSent(SimulatedClient client, ClientRequest request)
    {
        if (request.Once.IsGiven)
            _numbers[(client.SessionId, request.Cxid)] = request.Once.Number;
    }

    /// <summary>Checks the response to a request.</summary>
    public void ResponseReceived(SimulatedClient client, ClientRequest request, ResponseMessage response)
    {
        Counts.Responses++;
        if (client.IsReadOnly)
        {
            CheckReadOnly(client, request, response);
            return;
        }
        AddContact(client.SessionId, response.ReceivedAt);
        if (request.Kind == RequestKind.Write)
            CheckWrite(client, request, response);
        else if (IsRead(request))
            CheckRead(client, request, response);
        // These errors do not depend on the state.
        if (response.Error is ErrorCode.SystemError or ErrorCode.ConnectionLoss)
            return;
        simulator.Check(
            response.Zxid >= client.LastZxid,
            () => $"{client.Name} is shown 0x{response.Zxid:x} after 0x{client.LastZxid:x}: {request}");
        if (request.Kind is RequestKind.Write or RequestKind.Sync)
        {
            simulator.Check(
                response.Zxid >= request.Floor,
                () => $"{client.Name} is answered as of 0x{response.Zxid:x}, "
                    + $"though 0x{request.Floor:x} was acknowledged before it asked: {request}");
        }
    }

    /// <summary>Checks the attachment of a session.</summary>
    public void Attached(SimulatedClient client, SessionTicket ticket, TimeSpan receivedAt)
    {
        simulator.Check(
            History.Sessions.TryGetValue(ticket.SessionId, out var session)
                && session.Attachments.Contains(ticket.AttachZxid),
            () => $"{client.Name} is attached to session {ticket.SessionId:x} by 0x{ticket.AttachZxid:x}, which is not in the log");
        AddContact(ticket.SessionId, receivedAt);
        Floor = Math.Max(Floor, ticket.AttachZxid);
    }

    /// <summary>Checks a report that a session has expired.</summary>
    public void ExpirationReported(SimulatedClient client)
    {
        Counts.Expiries++;
        simulator.Check(
            History.Sessions[client.SessionId].ClosedAt is not null,
            () => $"{client.Name} is told that session {client.SessionId:x} has expired, and it has not");
    }

    // A silo that has not detected the restore yet can still apply lost rows. It does not serve clients from them.
    private void CheckState(SimulatedSilo silo, long position, UInt128 checksum)
    {
        if (_lost.Contains(checksum))
            return;
        var digest = ReferenceHistory.DigestOf(silo.Replica.State);
        var expected = History.DigestAt(position);
        // After a restore, the checkpoint can lack stored responses: a silo that has not detected the restore removes those that
        // lost rows have made obsolete.
        simulator.Check(
            expected?.State == digest.State && (Counts.Restores > 0 || expected?.Responses == digest.Responses),
            () => $"{silo.Name} has another state at row {position} than the log says:\n"
                + StateDifference.Of(History.State, silo.Replica.State));
    }

    private void CheckWrite(SimulatedClient client, ClientRequest request, ResponseMessage response)
    {
        bool isNumbered = request.Once.IsGiven;
        if (isNumbered && request.IsRepeated)
            Counts.SentAgain++;
        var own = History.Writes.OfRequest(client.SessionId, request.Cxid);
        var committed = isNumbered ? History.Writes.OfNumber(client.SessionId, request.Once.Number) : own;
        if (response.Error == ErrorCode.Ok)
            CheckApplied(client, request, response, own, committed);
        else
            CheckRejected(client, request, response, own, committed);
    }

    private void CheckApplied(
        SimulatedClient client, ClientRequest request, ResponseMessage response, LoggedWrite? own, LoggedWrite? committed)
    {
        var write = (client.SessionId, request.Cxid);
        Counts.Writes++;
        Floor = Math.Max(Floor, response.Zxid);
        simulator.Check(
            committed is not null, () => $"{client.Name} has write {write} acknowledged, and it is not in the log: {request}");
        simulator.Check(
            response.Text == committed?.Response,
            () => $"{client.Name} is told '{response.Text}' of what did '{committed?.Response}': {request}");
        if (own is null)
        {
            Counts.Repeats++;
            simulator.Check(
                committed?.Zxid <= response.Zxid,
                () => $"{client.Name} has write {write} acknowledged as of 0x{response.Zxid:x}, "
                    + $"the log has it at 0x{committed?.Zxid:x}");
            return;
        }
        simulator.Check(
            own.Zxid == response.Zxid,
            () => $"{client.Name} has write {write} acknowledged as 0x{response.Zxid:x}, the log has it at 0x{own.Zxid:x}");
        simulator.Check(
            response.Zxid > request.Floor,
            () => $"{client.Name} has write {write} at 0x{response.Zxid:x}, not behind 0x{request.Floor:x}");
    }

    private void CheckRejected(
        SimulatedClient client, ClientRequest request, ResponseMessage response, LoggedWrite? own, LoggedWrite? committed)
    {
        var write = (client.SessionId, request.Cxid);
        Counts.Rejections++;
        simulator.Check(own is null, () => $"{client.Name}: write {write} is refused with {response.Error}, and in the log");
        _rejected.Add(write);
        // A write that fails for another reason may have been applied by an earlier attempt.
        simulator.Check(
            committed is null || committed.Zxid > response.Zxid || !WriteErrors.IsValidationError(response.Error),
            () => $"{client.Name}: {response.Error} as of 0x{response.Zxid:x}, "
                + $"and it was done at 0x{committed?.Zxid:x}: {request}");
        simulator.Check(
            WriteErrors.IsCorrect(History, client, request, response),
            () => $"{client.Name}: {response.Error} as of 0x{response.Zxid:x} is not true of {request}");
    }

    // A read-only silo may return any state of the log that is not older than what the client has seen.
    private void CheckReadOnly(SimulatedClient client, ClientRequest request, ResponseMessage response)
    {
        simulator.Check(
            response.Zxid >= client.LastZxid,
            () => $"{client.Name} is shown 0x{response.Zxid:x} after 0x{client.LastZxid:x}: {request}");
        if (IsRead(request))
        {
            Counts.ReadOnlyReads++;
            CheckShown(client, request, response);
        }
        else if (request.Kind is RequestKind.Write or RequestKind.Sync)
        {
            simulator.Check(
                response.Error == ErrorCode.NotReadOnly,
                () => $"{client.Name} is served read-only, and has {response.Error}: {request}");
            simulator.Check(
                History.Writes.OfRequest(client.SessionId, request.Cxid) is null,
                () => $"{client.Name} is served read-only, and its write is in the log: {request}");
            _rejected.Add((client.SessionId, request.Cxid));
        }
    }

    private static bool IsRead(ClientRequest request) =>
        request.Kind is RequestKind.GetData or RequestKind.Exists or RequestKind.GetChildren;

    private void CheckRead(SimulatedClient client, ClientRequest request, ResponseMessage response)
    {
        Counts.Reads++;
        simulator.Check(
            response.Zxid >= History.TailAt(response.ReceivedAt - syncLimit),
            () => $"{client.Name} reads as of 0x{response.Zxid:x}, which is older than a silo may show: {request}");
        CheckShown(client, request, response);
    }

    private void CheckShown(SimulatedClient client, ClientRequest request, ResponseMessage response)
    {
        var version = History.At(request.Path, response.Zxid);
        string truth = (request.Kind == RequestKind.GetChildren ? version?.Children : version?.Data) ?? string.Empty;
        simulator.Check(
            truth == response.Text,
            () => $"{client.Name} reads '{response.Text}' as of 0x{response.Zxid:x}, where the log has '{truth}': {request}");
    }

    private void AddContact(long session, TimeSpan at)
    {
        var logged = History.Sessions[session];
        logged.ContactTimes.Add(at);
        if (logged.ClosedAt is not null)
            CheckContacts(session, logged);
    }

    private void CheckClosing(long id)
    {
        var session = History.Sessions[id];
        simulator.Log($"session {id:x} is closed by {session.ClosedAt:x}");
        simulator.Check(
            session.MayBeClosed || session.ExpirationDecidedAt is not null,
            () => $"session {id:x} is closed without a request or an expiry");
        Counts.Closings++;
        CheckContacts(id, session);
    }

    // Messages after the decision do not count.
    private void CheckContacts(long id, LoggedSession session)
    {
        if (session.MayBeClosed || session.ExpirationDecidedAt is not { } decidedAt)
            return;
        foreach (var contact in session.ContactTimes)
        {
            simulator.Check(
                contact > decidedAt || contact + session.Timeout <= decidedAt,
                () => $"session {id:x} was taken for silent at {decidedAt.TotalMilliseconds} ms, "
                    + $"and its client was heard at {contact.TotalMilliseconds} ms, "
                    + $"with {session.Timeout.TotalMilliseconds} ms to live");
        }
    }

    /// <summary>At the end of a run, checks that the checkpoint is a state of the log.</summary>
    public void CheckCheckpoint(SimulatedDatabase database)
    {
        var loaded = database.Checkpoint.Load();
        simulator.Check(
            History.DigestAt(database.Checkpoint.State.Position)?.State == StateDigest.Of(loaded),
            () => "the checkpoint is none of the states that the log had:\n" + StateDifference.Of(History.State, loaded));
    }

    /// <summary>At the end of a run, checks that no rejected write is in the log.</summary>
    public void CheckRejectedWrites()
    {
        foreach (var write in _rejected)
            simulator.Check(
                History.Writes.OfRequest(write.Session, write.Cxid) is null, () => $"write {write} was refused, and is in the log");
    }
}
