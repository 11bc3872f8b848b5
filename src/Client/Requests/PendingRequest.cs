using System.Diagnostics;
using System.Threading.Tasks.Sources;
using Coordination.Client.Connecting;
using Coordination.Client.Diagnostics;
using Coordination.Client.Errors;
using Coordination.Protocol;

namespace Coordination.Client.Requests;

/// <summary>The result of requests without a result.</summary>
internal readonly struct Nothing;

/// <summary>A request, from the call until the response or the failure.</summary>
internal abstract class PendingRequest
{
    /// <summary>The size of the response that servers store for a numbered write, without the path.</summary>
    protected const int MinResponseBytes = 160;

    private WriteSequence? _writes;

    /// <summary>The operation's name in ZooKeeper.</summary>
    internal abstract string Name { get; }

    internal abstract OperationCode Operation { get; }

    /// <summary>The path as the caller passed it; null if the request has none.</summary>
    internal virtual string? ClientPath => null;

    /// <summary>Whether it is sent again without a number after the connection was lost.</summary>
    internal virtual bool IsSafeToResend => false;

    /// <summary>Whether it is an operator's command that changes the server. Even if it is safe to resend, its outcome is unknown
    /// from its first transmission until its response.</summary>
    internal virtual bool IsChangingCommand => false;

    /// <summary>Whether servers with the extension <c>once</c> accept a number for it.</summary>
    internal virtual bool IsWrite => false;

    /// <summary>The approximate size of the response that servers store for a numbered write.</summary>
    internal virtual int ResponseBytes => MinResponseBytes + (ClientPath?.Length ?? 0);

    /// <summary>The number by which servers recognize a repeated write; 0 if it has none.</summary>
    internal long Number { get; private set; }

    /// <summary>Whether a server may have applied this numbered write: it was sent on a connection that was lost.</summary>
    internal bool MayBeApplied { get; set; }

    /// <summary>How often the connection was lost while this request was the next to be answered.</summary>
    internal int ConnectionLosses { get; set; }

    /// <summary>The reserved xid of the request's kind; 0 if the connection assigns one.</summary>
    internal virtual int FixedXid => 0;

    /// <summary>Whether it concerns only the connection on which it is sent, and is not repeated on another.</summary>
    internal virtual bool IsConnectionScoped => false;

    /// <summary>The session in which it was made; null if there was none.</summary>
    internal ClientSession? Session { get; set; }

    /// <summary>The only session in which it may be applied; null for any.</summary>
    internal virtual ClientSession? RequiredSession => null;

    /// <summary>When it was queued, and later when it was sent: a timestamp of the client's clock.</summary>
    internal long Timestamp { get; set; }

    /// <summary>The server to which it was sent last; null if it was not sent.</summary>
    internal ServerAddress? Server { get; set; }

    /// <summary>The queue to which it was submitted; null if it has bypassed the queue.</summary>
    internal RequestQueue? Queue { get; set; }

    /// <summary>Its place in the queue, which belongs to no list once the request has left. Accessed under the gate.</summary>
    internal LinkedListNode<PendingRequest>? Place { get; set; }

    internal int Xid { get; private set; }

    /// <summary>The zxid of the response.</summary>
    internal long Zxid { get; set; }

    /// <summary>Whether the caller has a result, or has cancelled the request.</summary>
    internal abstract bool IsCompleted { get; }

    /// <summary>Writes the request as a frame.</summary>
    /// <returns>The length of the frame, without the length field.</returns>
    internal int WriteFrame(JuteBuffer buffer, int xid)
    {
        Xid = xid;
        int start = buffer.Length;
        buffer.WriteInt(0);
        buffer.WriteInt(xid);
        if (Number != 0)
            WriteNumber(buffer);
        buffer.WriteInt((int)Operation);
        WriteBody(buffer);
        int length = buffer.Length - start - 4;
        buffer.WriteIntAt(start, length);
        return length;
    }

    /// <summary>Makes the write repeatable. Under the gate.</summary>
    internal void AssignNumber(WriteSequence writes)
    {
        _writes = writes;
        Number = writes.Next(ResponseBytes);
    }

    /// <summary>Removes the number, unless the write was sent with it.</summary>
    /// <returns>Whether there was one.</returns>
    internal bool TryDropNumber()
    {
        if (Number == 0 || MayBeApplied)
            return false;
        ReleaseNumber();
        return true;
    }

    /// <summary>Whether a response with this error code has a result.</summary>
    internal virtual bool IsResult(ErrorCode error) => error == ErrorCode.Ok;

    /// <summary>Completes the request with the server's response.</summary>
    /// <exception cref="MalformedRecordException">The response is invalid. The request has failed with this exception.</exception>
    internal abstract void Answer(ErrorCode error, ref JuteReader body);

    /// <summary>Completes the request without a response.</summary>
    internal abstract void Fail(Exception exception);

    private protected void ReleaseNumber()
    {
        if (Number == 0)
            return;
        _writes!.Complete(Number, ResponseBytes);
        _writes = null;
        Number = 0;
        MayBeApplied = false;
    }

    private void WriteNumber(JuteBuffer buffer)
    {
        buffer.WriteInt((int)OperationCode.Once);
        buffer.WriteLong(Number);
        buffer.WriteLong(_writes!.FirstPending);
    }

    protected abstract void WriteBody(JuteBuffer buffer);
}

/// <summary>A request with a result, which the caller awaits.</summary>
/// <remarks>To avoid allocations, frequent requests are pooled. A request returns to its pool when its response has arrived and the
/// caller has taken the result.</remarks>
internal abstract class PendingRequest<TResult> : PendingRequest, IValueTaskSource<TResult>, IValueTaskSource
{
    // The caller continues on the thread pool, so that it cannot block the thread that reads the connection.
    private ManualResetValueTaskSourceCore<TResult> _source = new() { RunContinuationsAsynchronously = true };
    private CancellationTokenRegistration _cancellation;
    private CancellationToken _cancellationToken;
    private Activity? _activity;
    private int _isCompleted;
    private bool _isAnswered;

    internal sealed override bool IsCompleted => Volatile.Read(ref _isCompleted) != 0;

    protected virtual int? ExpectedVersion => null;

    /// <summary>The root of the connection string, if a missing znode means that this root does not exist; otherwise
    /// null.</summary>
    protected virtual string? MissingRoot => null;

    /// <summary>Awaits the result. Called after the request was sent or queued.</summary>
    internal ValueTask<TResult> AsValueTask(CancellationToken cancellationToken)
    {
        RegisterCancellation(cancellationToken);
        return new ValueTask<TResult>(this, _source.Version);
    }

    /// <summary>Awaits the completion of a request without a result.</summary>
    internal ValueTask AsVoidValueTask(CancellationToken cancellationToken)
    {
        RegisterCancellation(cancellationToken);
        return new ValueTask(this, _source.Version);
    }

    internal void StartActivity()
    {
        if (ClientDiagnostics.Source.HasListeners())
            _activity = ClientDiagnostics.Start(this);
    }

    internal sealed override void Answer(ErrorCode error, ref JuteReader body)
    {
        bool isRepeated = MayBeApplied;
        ReleaseNumber();
        if (!TryComplete())
        {
            OnFinished();
            return;
        }
        if (!IsResult(error))
        {
            OnFinished();
            SetException(
                isRepeated ? ServerError.ToRetryException(error, Name, ClientPath, ExpectedVersion, MissingRoot)
                : ServerError.ReadCause(error, body) is { } cause ? new CoordinationException(error, Name, ClientPath, found: cause)
                : ServerError.ToException(error, Name, ClientPath, ExpectedVersion, MissingRoot));
            return;
        }
        TResult result;
        try
        {
            result = Read(error, ref body);
        }
        catch (Exception exception)
        {
            OnFinished();
            SetException(exception);
            if (exception is MalformedRecordException)
                throw;
            return;
        }
        OnResult(error);
        OnFinished();
        ClientDiagnostics.Stop(_activity, Server, null);
        _isAnswered = true;
        // After this call, the request may already be in use for another caller.
        _source.SetResult(result);
    }

    internal sealed override void Fail(Exception exception)
    {
        ReleaseNumber();
        OnFinished();
        if (TryComplete())
            SetException(exception);
    }

    TResult IValueTaskSource<TResult>.GetResult(short token) => TakeResult(token);

    void IValueTaskSource.GetResult(short token) => TakeResult(token);

    public ValueTaskSourceStatus GetStatus(short token) => _source.GetStatus(token);

    public void OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _source.OnCompleted(continuation, state, token, flags);

    /// <summary>Reads the result from the response.</summary>
    protected abstract TResult Read(ErrorCode error, ref JuteReader body);

    /// <summary>Called before the caller receives the result, and before any later event is read.</summary>
    protected virtual void OnResult(ErrorCode error)
    {
    }

    /// <summary>Called when the request was answered or has failed, even if the caller has cancelled it.</summary>
    protected virtual void OnFinished()
    {
    }

    /// <summary>Clears the request, and returns it to its pool.</summary>
    protected virtual void Recycle()
    {
    }

    private TResult TakeResult(short token)
    {
        bool isCompleted = _source.GetStatus(token) != ValueTaskSourceStatus.Pending;
        _cancellation.Dispose();
        try
        {
            return _source.GetResult(token);
        }
        finally
        {
            if (isCompleted && _isAnswered)
                Reset();
        }
    }

    private void Reset()
    {
        _source.Reset();
        _cancellation = default;
        _cancellationToken = default;
        _activity = null;
        _isAnswered = false;
        Session = null;
        Server = null;
        Queue = null;
        ConnectionLosses = 0;
        Volatile.Write(ref _isCompleted, 0);
        Recycle();
    }

    private void RegisterCancellation(CancellationToken cancellationToken)
    {
        if (!cancellationToken.CanBeCanceled)
            return;
        _cancellationToken = cancellationToken;
        _cancellation = cancellationToken.UnsafeRegister(static request => ((PendingRequest<TResult>)request!).Cancel(), this);
    }

    // A request in flight stays with its connection, since a response may still come.
    private void Cancel()
    {
        if (!TryComplete())
            return;
        var cancellation = new OperationCanceledException(_cancellationToken);
        Queue?.Withdraw(this, cancellation);
        SetException(cancellation);
    }

    private bool TryComplete() => Interlocked.Exchange(ref _isCompleted, 1) == 0;

    private void SetException(Exception exception)
    {
        ClientDiagnostics.Stop(_activity, Server, exception);
        _source.SetException(exception);
    }
}

/// <summary>A request for one path. It is not pooled, since such requests are rare.</summary>
internal abstract class PathRequest<TResult>(string chroot, string clientPath) : PendingRequest<TResult>
{
    internal sealed override string ClientPath => clientPath;

    protected string Chroot => chroot;

    protected string ServerPath { get; } = ChrootPath.ToServer(chroot, clientPath);

    protected override string? MissingRoot => ChrootPath.IfMissing(chroot, clientPath);

    protected override void WriteBody(JuteBuffer buffer) => buffer.WriteString(ServerPath);
}
