using Coordination.Engine.Log;
using Coordination.Engine.Quotas;
using Coordination.Engine.Requests;
using Coordination.Protocol;

namespace Coordination.Engine.Validation;

/// <summary>Turns write requests into log entries. Each request is checked against the applied state plus everything in flight,
/// by ZooKeeper's rules and in its order of errors.</summary>
/// <remarks>Deterministic: the caller passes the time, and zxids follow from the state. Not thread-safe.</remarks>
internal sealed class WriteValidator
{
    private readonly CoordinationState _state;
    private readonly Guid _silo;
    private readonly QuotaSettings? _quotas;
    // Takes the place of a missing xid, so that each row identifies its writer. A silo recognizes its committed row by the
    // checksum. If two silos built equal rows in one millisecond, both would acknowledge a write that is applied once. A session
    // and an xid already differ between silos, because only one connection of a session can write. No silo reads the field,
    // so the mark needs no format level.
    private readonly int _writerMark;
    private readonly ValidationContext _context;
    private readonly CreateValidator _creates;
    private readonly ClaimValidator _claims;
    private readonly SetValidator _sets;
    private readonly DeleteValidator _deletes;
    private readonly SessionValidator _sessions;
    private readonly NumberedWriteValidator _numberedWrites;
    private bool _isEpochOurs;

    /// <param name="state">The applied state.</param>
    /// <param name="silo">The incarnation of the silo that writes.</param>
    /// <param name="quotas">How quotas are enforced; null for the defaults.</param>
    public WriteValidator(CoordinationState state, Guid silo, QuotaSettings? quotas = null)
    {
        _state = state;
        _silo = silo;
        _quotas = quotas;
        _writerMark = silo.GetHashCode() | int.MinValue;
        _context = new ValidationContext(state, quotas ?? new QuotaSettings());
        _creates = new CreateValidator(_context);
        _claims = new ClaimValidator(_context, _creates);
        _sets = new SetValidator(_context);
        _deletes = new DeleteValidator(_context);
        _sessions = new SessionValidator(_context, _deletes);
        _numberedWrites = new NumberedWriteValidator(_context);
        LastZxid = state.LastZxid;
    }

    /// <summary>The zxid of the last validated entry, or of the last applied one if none is in flight.</summary>
    public long LastZxid { get; private set; }

    /// <summary>Whether the log contains an epoch that this silo incarnation began, or continues as its own.</summary>
    internal bool HasBegunEpoch { get; set; }

    /// <summary>Whether there is enough memory for the tree to grow. If not, creates and growing sets of clients fail with
    /// <see cref="ErrorCode.SystemError"/>, except those of the <see cref="MemoryReserve"/>.</summary>
    /// <remarks>The error is not <see cref="ErrorCode.QuotaExceeded"/>, because clients before ZooKeeper 3.7 crash on
    /// it.</remarks>
    public bool HasRoomToGrow
    {
        get => _context.HasRoomToGrow;
        set => _context.HasRoomToGrow = value;
    }

    /// <summary>Whether the disk has room for a larger tree. If not, the same writes fail as without
    /// <see cref="HasRoomToGrow"/>.</summary>
    public bool HasRoomOnDisk
    {
        get => _context.HasRoomOnDisk;
        set => _context.HasRoomOnDisk = value;
    }

    /// <inheritdoc cref="MemoryReserve.Size"/>
    public long ReserveBytes
    {
        get => _context.Reserve.Size;
        init => _context.Reserve.Size = value;
    }

    /// <summary>Whether znodes may have a time to live; otherwise such creates fail with <see cref="ErrorCode.Unimplemented"/>.
    /// ZooKeeper's <c>extendedTypesEnabled</c>.</summary>
    public bool IsTimeToLiveEnabled
    {
        get => _creates.IsTimeToLiveEnabled;
        set => _creates.IsTimeToLiveEnabled = value;
    }

    /// <summary>Whether the first write of this silo incarnation begins an epoch. An observer begins one only if the log has
    /// none or if the current one is exhausted.</summary>
    public bool BeginsEpoch { get; set; } = true;

    /// <summary>A silo whose first write is this close to the beginning of the current epoch continues that epoch. After a loss of
    /// rows, the time then shows how many epochs they can have begun.</summary>
    public long MinEpochMilliseconds { get; init; }

    /// <summary>Creates a validator for the requests of all silos. It has the quota settings of this one, because the usage in
    /// flight is correct only if all requests count.</summary>
    public WriteValidator CreateForLeader(bool beginsEpoch) => new(_state, _silo, _quotas)
    {
        BeginsEpoch = beginsEpoch,
        MinEpochMilliseconds = MinEpochMilliseconds,
        ReserveBytes = ReserveBytes,
    };

    /// <summary>Appends an entry that changes nothing to a batch. An entry that begins an epoch may precede it.</summary>
    public void AddNothing(long time, BatchWriter batch)
    {
        BeginEpochIfDue(time, batch);
        batch.BeginEntry(new EntryHeader(++LastZxid, time, 0, 0));
        batch.WriteNothing();
        batch.EndEntry(LastZxid);
    }

    /// <summary>Validates a request and, if it is valid, appends its entry to a batch.</summary>
    /// <param name="request">The request.</param>
    /// <param name="time">The current time, in milliseconds since 1970.</param>
    /// <param name="batch">The batch. An entry that begins an epoch may precede the request's.</param>
    /// <remarks>After an exception, the caller abandons the entry, and calls <see cref="Restart"/> before it validates
    /// again.</remarks>
    public ValidationResult Validate(WriteRequest request, long time, BatchWriter batch)
    {
        BeginEpochIfDue(time, batch);
        _context.BeginEntry(batch, new EntryHeader(LastZxid + 1, time, request.Caller.SessionId, request.Cxid ?? _writerMark));
        WriteOrigin(batch, request.Caller);
        var error = _sessions.CheckCaller(request.Caller);
        int failedOperation = 0;
        long firstNumber = 0;
        bool isRepeat = false, isPartial = false;
        if (error == ErrorCode.Ok && request.Once.IsGiven)
            error = _numberedWrites.Begin(request, out isRepeat);
        if (isRepeat)
        {
            batch.AbandonEntry();
            return new ValidationResult(ErrorCode.Ok, 0, LastZxid, HasEntry: false, IsRepeat: true);
        }
        if (error == ErrorCode.Ok)
        {
            error = request.Operation switch
            {
                MultiOperation multi => Multi(multi, request.Caller, out failedOperation),
                CreateOperation { Flags: CreateOperation.ClaimMode } claim => _claims.Claim(claim, request.Caller),
                TakeNumbersOperation take => TakeNumbers(take, out firstNumber),
                OpenSessionOperation open => _sessions.Open(open),
                AttachSessionOperation attach => _sessions.Attach(attach),
                CloseSessionOperation close => _sessions.Close(close, out isPartial),
                DeleteTreeOperation tree => _deletes.DeleteTree(tree, request.Caller),
                RemoveUnusedOperation remove => _deletes.RemoveUnused(remove),
                RaiseFormatLevelOperation raise => RaiseFormatLevel(raise),
                // Outside a multi, the entry would have no change.
                CheckOperation => ErrorCode.Unimplemented,
                _ => Single(request.Operation, request.Caller),
            };
        }
        if (error != ErrorCode.Ok)
        {
            _context.Quotas.DiscardMeasured();
            batch.AbandonEntry();
            return new ValidationResult(error, failedOperation, LastZxid, HasEntry: false);
        }
        if (request.Once.IsGiven)
            _numberedWrites.End(request);
        _context.Quotas.KeepMeasured(_context.Zxid);
        _context.Ephemerals.EndEntry(request.Caller.SessionId, _context.Zxid);
        batch.EndEntry(LastZxid = _context.Zxid);
        return new ValidationResult(ErrorCode.Ok, 0, LastZxid, HasEntry: true, firstNumber, IsPartial: isPartial);
    }

    /// <summary>Passes the quota usages that validation has measured to the application of the same entry.</summary>
    public void Prepare(IncrementalApply application)
    {
        foreach (var usage in _context.Quotas.MeasuredBy(application.Zxid))
            application.Expect(usage);
    }

    /// <summary>Removes everything up to an applied entry from what is in flight.</summary>
    public void Applied(long zxid)
    {
        _context.Changes.Applied(zxid);
        HasBegunEpoch |= _state.EpochSilo == _silo;
        _context.Quotas.Applied(zxid);
        _context.Ephemerals.Applied(zxid);
    }

    /// <summary>Discards everything in flight, because another silo has appended to the log first.</summary>
    public void Restart()
    {
        _context.Changes.Clear();
        _context.Quotas.Clear();
        _context.Ephemerals.Clear();
        LastZxid = _state.LastZxid;
        _isEpochOurs = HasBegunEpoch |= _state.EpochSilo == _silo;
    }

    // A silo incarnation begins one epoch, and another when the counter is exhausted. Silos that take turns writing do not
    // begin one each time: the log already prevents duplicate zxids, and the 32-bit epochs would run out.
    private void BeginEpochIfDue(long time, BatchWriter batch)
    {
        bool isFirstWrite = !_isEpochOurs && (BeginsEpoch || Zxid.EpochOf(LastZxid) == 0);
        if (isFirstWrite && MinEpochMilliseconds > 0 && time - _state.EpochTime < MinEpochMilliseconds)
        {
            HasBegunEpoch = true;
            _isEpochOurs = true;
            isFirstWrite = false;
        }
        if (isFirstWrite || Zxid.IsLastOfEpoch(LastZxid))
            BeginEpoch(time, batch);
    }

    private void BeginEpoch(long time, BatchWriter batch)
    {
        int epoch = Zxid.EpochOf(LastZxid) + 1;
        long zxid = Zxid.FirstOf(epoch);
        batch.BeginEntry(new EntryHeader(zxid, time, 0, 0));
        WriteOrigin(batch, Caller.Service);
        batch.WriteEpoch(epoch, _silo);
        batch.EndEntry(zxid);
        LastZxid = zxid;
        _isEpochOurs = true;
    }

    private void WriteOrigin(BatchWriter batch, Caller caller)
    {
        if (_context.Changes.FormatLevel >= LogFormat.OriginLevel)
            batch.WriteOrigin(caller.EncodedOrigin);
    }

    private ErrorCode Multi(MultiOperation multi, Caller caller, out int failedOperation)
    {
        failedOperation = 0;
        var mark = _context.Batch.BeginMulti();
        int changes = 0;
        _context.BeginMulti(multi.Operations.Length);
        _context.Changes.BeginTransaction();
        _context.Quotas.BeginTransaction();
        foreach (var operation in multi.Operations)
        {
            var error = Single(operation, caller);
            if (error != ErrorCode.Ok)
            {
                _context.Changes.Rollback();
                _context.Quotas.Rollback();
                return error;
            }
            if (operation is not CheckOperation)
                changes++;
            failedOperation++;
        }
        _context.Changes.Commit(_context.Zxid);
        _context.Quotas.Commit();
        _context.Batch.EndList(mark, changes);
        return ErrorCode.Ok;
    }

    private ErrorCode Single(WriteOperation operation, Caller caller) => operation switch
    {
        SetDataOperation set => _sets.SetData(set, caller),
        CreateOperation create => _creates.Create(create, caller),
        DeleteOperation delete => _deletes.Delete(delete, caller),
        SetAclOperation setAcl => _sets.SetAcl(setAcl, caller),
        CheckOperation check => _sets.Check(check, caller),
        _ => ErrorCode.Unimplemented,
    };

    private ErrorCode TakeNumbers(TakeNumbersOperation take, out long first)
    {
        first = _context.Changes.NextOfCounter(take.Counter);
        if (take.Count < 1 || first > long.MaxValue - take.Count)
            return ErrorCode.BadArguments;
        _context.Changes.SetCounter(take.Counter, first + take.Count, _context.Zxid);
        _context.Batch.WriteCounter(take.Counter, first + take.Count);
        return ErrorCode.Ok;
    }

    private ErrorCode RaiseFormatLevel(RaiseFormatLevelOperation raise)
    {
        if (raise.Level <= _context.Changes.FormatLevel || raise.Level > LogFormat.MaxLevel)
            return ErrorCode.BadVersion;
        _context.Changes.FormatLevel = raise.Level;
        _context.Batch.WriteFormatLevel(raise.Level);
        return ErrorCode.Ok;
    }
}
