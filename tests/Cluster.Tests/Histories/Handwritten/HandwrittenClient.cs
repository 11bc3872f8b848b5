using System.Text;
using Coordination.Cluster.Tests.Histories.Logs;
using Coordination.Cluster.Tests.Histories.Recording;
using Coordination.Cluster.Tests.Histories.Requests;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;

namespace Coordination.Cluster.Tests.Histories.Handwritten;

internal sealed class HandwrittenClient
{
    private readonly HandwrittenRun _run;
    private int _lastXid;
    private long _arrivals;

    public HandwrittenClient(HandwrittenRun run, SessionHistory session)
    {
        _run = run;
        Session = session;
        Connect();
    }

    public SessionHistory Session { get; }

    public ConnectionHistory Connection => Session.Connections[^1];

    /// <summary>Moves the session to a new connection.</summary>
    public void Reconnect()
    {
        _run.Append(0, 0, batch => batch.WriteAttachSession(Session.Id, 4000, Guid.Empty));
        Connect();
    }

    /// <summary>Sends a request without a response.</summary>
    public Operation Send(Request request)
    {
        var operation = new Operation(Connection, ++_lastXid, request, _run.Step());
        Connection.Operations.Add(operation);
        return operation;
    }

    /// <summary>Sends a numbered write without a response.</summary>
    public Operation Send(WriteRequest request, long number)
    {
        var operation = new Operation(Connection, ++_lastXid, request, _run.Step()) { Number = new WriteNumber(number, 1) };
        Connection.Operations.Add(operation);
        return operation;
    }

    /// <summary>Adds a response, valid or not.</summary>
    public void Respond(Operation operation, Response response) =>
        operation.Complete(response with { Arrival = ++_arrivals }, _run.Step());

    /// <summary>Adds a valid response from the last log entry.</summary>
    public void Acknowledge(Operation operation) => Respond(operation, ExpectedResponse(operation.Request));

    /// <summary>A write with a valid entry and response.</summary>
    public Operation Do(WriteRequest request)
    {
        var operation = Send(request);
        Log(operation);
        Acknowledge(operation);
        return operation;
    }

    /// <summary>A write that is rejected at the end of the log.</summary>
    public Operation Reject(WriteRequest request, ErrorCode error)
    {
        var operation = Send(request);
        Respond(operation, new Response(error, _run.LastZxid, 0));
        return operation;
    }

    /// <summary>A read with a valid response from the end of the log.</summary>
    public Operation Read(ReadKind kind, string path, bool watch = false)
    {
        var operation = Send(new ReadRequest(kind, path, watch));
        Respond(operation, ExpectedReadResponse(kind, path));
        return operation;
    }

    /// <summary>A multiRead with a valid response from the end of the log.</summary>
    public Operation MultiRead(params IReadOnlyList<(ReadKind Kind, string Path)> parts)
    {
        var operation = Send(new MultiReadRequest(parts));
        Respond(operation, new Response(ErrorCode.Ok, _run.LastZxid, 0)
        {
            Results = [.. parts.Select(part => ResultOf(part.Kind, ExpectedReadResponse(part.Kind, part.Path)))],
        });
        return operation;
    }

    /// <summary>Reads an ACL; the response contains the given entries.</summary>
    public void ReadAcl(string path, params IReadOnlyList<AclEntry> entries) => Respond(
        Send(new GetAclRequest(path)), ExpectedReadResponse(ReadKind.Exists, path) with { Acl = entries });

    public Operation Sync()
    {
        var operation = Send(new SyncRequest("/"));
        Respond(operation, new Response(ErrorCode.Ok, _run.LastZxid, 0));
        return operation;
    }

    /// <summary>Restores the watches after a reconnect; the given events arrive before the response.</summary>
    public Operation SetWatches(long relativeZxid, WatchSet watches, params ReadOnlySpan<LoggedEvent> missed)
    {
        var operation = Send(new SetWatchesRequest(relativeZxid, watches));
        foreach (var loggedEvent in missed)
            Notify(loggedEvent.Type, loggedEvent.Path, -1);
        Respond(operation, new Response(ErrorCode.Ok, _run.LastZxid, 0));
        return operation;
    }

    public void Watch(string path, AddWatchMode mode) =>
        Respond(Send(new AddWatchRequest(path, mode)), new Response(ErrorCode.Ok, _run.LastZxid, 0));

    public void Notify(WatchEventType type, string path, long zxid) =>
        Connection.Events.Add(new ReceivedEvent(type, path, zxid, ++_arrivals, _run.Step()));

    public void Ping() => Connection.Pings.Enqueue(new ContactTime(_run.Step(), _run.Step()));

    /// <summary>Closes the session and deletes the given ephemerals.</summary>
    public void Close(params string[] ephemerals)
    {
        var operation = Send(new CloseRequest());
        _run.AppendClosing(Session.Id, ephemerals);
        Respond(operation, new Response(ErrorCode.Ok, _run.LastZxid, 0));
    }

    /// <summary>Appends the log entry of a request, valid or not.</summary>
    /// <returns>The entry's zxid.</returns>
    public long Log(Operation operation) => _run.Append(Session.Id, operation.Xid, batch =>
    {
        if (operation.Number is { } given)
            batch.WriteOnce(new OnceNumber(given.Number, given.FirstOpen));
        if (operation.Request is not MultiRequest multi)
        {
            Write(batch, (SingleWrite)operation.Request);
            return;
        }
        var mark = batch.BeginMulti();
        var changes = multi.Writes.Where(write => write is not CheckRequest).ToList();
        foreach (var write in changes)
            Write(batch, write);
        batch.EndList(mark, changes.Count);
    });

    private void Connect()
    {
        _arrivals = 0;
        Session.Connections.Add(new ConnectionHistory(Session, Session.Connections.Count, "handwritten"));
        Ping();
    }

    private void Write(BatchWriter batch, SingleWrite write)
    {
        byte[] path = Encoding.UTF8.GetBytes(write.Path);
        switch (write)
        {
            case CreateRequest create:
                int created = _run.State.Find(Paths.ParentOf(create.Path))!.CreatedChildren;
                batch.WriteCreate(
                    create.IsSequential ? Encoding.UTF8.GetBytes($"{create.Path}{created:d10}") : path,
                    Encoding.UTF8.GetBytes(create.Data), [], OwnerOf(create), created + 1);
                break;
            case SetDataRequest set:
                batch.WriteSetData(path, Encoding.UTF8.GetBytes(set.Data), _run.State.Find(set.Path)!.Stat.Version + 1);
                break;
            case SetAclRequest setAcl:
                batch.WriteSetAcl(
                    path, AclTable.Encode([new Protocol.Acl((Protocol.Permissions)setAcl.Allowed, Protocol.Identity.Anyone)]),
                    _run.State.Find(setAcl.Path)!.Stat.Aversion + 1);
                break;
            default:
                batch.WriteDelete(path);
                break;
        }
    }

    private long OwnerOf(CreateRequest create) => create.Mode switch
    {
        CreateMode.Container => EphemeralType.Container,
        CreateMode.PersistentWithTtl => EphemeralType.OfTimeToLive(create.TimeToLive),
        _ => create.IsEphemeral ? Session.Id : 0,
    };

    private Response ExpectedResponse(Request request)
    {
        var response = new Response(ErrorCode.Ok, _run.LastZxid, 0);
        var result = _run.Results[0];
        return request switch
        {
            CreateRequest => response with
            {
                Path = Encoding.UTF8.GetString(result.Path.Span),
                Stat = result.Stat.ToWire(),
            },
            SetDataRequest or SetAclRequest => response with { Stat = result.Stat.ToWire() },
            MultiRequest multi => response with { Results = ResultsOf(multi) },
            _ => response,
        };
    }

    private List<MultiResult> ResultsOf(MultiRequest multi)
    {
        var results = new List<MultiResult>();
        int next = 0;
        foreach (var write in multi.Writes)
        {
            var result = write is CheckRequest ? default : _run.Results[next++];
            results.Add(write switch
            {
                CreateRequest => new MultiResult(OperationCode.Create2, ErrorCode.Ok)
                {
                    Path = Encoding.UTF8.GetString(result.Path.Span),
                    Stat = result.Stat.ToWire(),
                },
                SetDataRequest => new MultiResult(OperationCode.SetData, ErrorCode.Ok) { Stat = result.Stat.ToWire() },
                DeleteRequest => new MultiResult(OperationCode.Delete, ErrorCode.Ok),
                _ => new MultiResult(OperationCode.Check, ErrorCode.Ok),
            });
        }
        return results;
    }

    private static MultiResult ResultOf(ReadKind kind, Response read) => read.Error == ErrorCode.Ok
        ? new MultiResult(kind == ReadKind.Data ? OperationCode.GetData : OperationCode.GetChildren, ErrorCode.Ok)
        {
            Data = read.Data,
            Children = read.Children,
            Stat = kind == ReadKind.Data ? read.Stat : null,
        }
        : new MultiResult(OperationCode.Error, read.Error);

    private Response ExpectedReadResponse(ReadKind kind, string path)
    {
        if (_run.State.Find(path) is not { } znode)
            return new Response(ErrorCode.NoNode, _run.LastZxid, 0);
        var response = new Response(ErrorCode.Ok, _run.LastZxid, 0) { Stat = znode.Stat.ToWire() };
        return kind switch
        {
            ReadKind.Data => response with { Data = znode.Data.ToArray() },
            ReadKind.Children => response with { Children = NamesOf(znode) },
            _ => response,
        };
    }

    private static List<string> NamesOf(Znode znode)
    {
        var names = new List<string>();
        foreach (var child in znode.Children)
            names.Add(Encoding.UTF8.GetString(child.Name));
        return names;
    }
}
