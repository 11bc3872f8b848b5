using Coordination.Engine.Log;
using Coordination.Engine.Requests;
using Coordination.Engine.Tests.Servers;
using Coordination.Engine.Tree;
using Coordination.Protocol;
using Coordination.Testing.CaseFiles;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.CaseFiles;

/// <summary>Executes a case on a server.</summary>
internal sealed class CaseRun : IDisposable
{
    private readonly Dictionary<int, List<IConnection>> _connections = [];
    private readonly Dictionary<int, long> _lastZxidSeen = [];
    private readonly Dictionary<long, int> _sessionNames = [];
    private readonly Queue<Command> _held = new();
    private readonly List<string> _lines = [];
    private readonly ReplyText _text;
    private CheckpointRows _start = CheckpointRows.Genesis();
    private readonly Func<CheckpointRows, IServer> _startServer;
    private IServer? _server;
    private bool _holds;

    public CaseRun(Func<CheckpointRows, IServer> startServer)
    {
        _startServer = startServer;
        _text = new ReplyText(_sessionNames);
    }

    private EngineServer Engine => (EngineServer)_server!;

    /// <summary>Executes a block and returns its output.</summary>
    public IReadOnlyList<string> Run(CaseBlock block)
    {
        _lines.Clear();
        foreach (var command in block.Commands)
        {
            if (command.Verb == "load")
                Load(command);
            else if (command.Verb == "level" && _server is null)
                _start = CheckpointRows.Genesis(int.Parse(command.Argument(0).Text));
            else
                Run(command);
        }
        return [.. _lines];
    }

    /// <summary>Checks the server's state after the case.</summary>
    public void Check() => (_server as EngineServer)?.Check();

    public void Dispose() => _server?.Dispose();

    private void Load(Command command)
    {
        if (_server is not null)
            throw new FormatException("load must be the first command");
        _start.Put(new ZnodeRow
        {
            Path = command.Argument(0).Bytes,
            Data = command.Data(1),
            Acl = AclTable.Encode(AclText.Parse(command.Option("acl") ?? "open")),
            CreatedChildren = command.Number("created", 0),
            Version = command.Number("version", 0),
            Aversion = command.Number("aversion", 0),
        });
    }

    private void Run(Command command)
    {
        if (_server is null)
        {
            _server = _startServer(_start);
            Connect(1, _server.Open());
        }
        if (_holds && CallParser.Parse(command) is { Write: { } held } call && command.Verb != "close")
            Hold(command, held, call.Once);
        else if (_holds && command.Verb == "close")
            Hold(command, new CloseSessionOperation(ConnectionOf(command).SessionId, null), default);
        else if (CallParser.Parse(command) is { } other)
            Print(command, ConnectionOf(command).Execute(other), other.Write is not null || command.Verb == "close");
        else
            RunSessionCommand(command);
    }

    private void RunSessionCommand(Command command)
    {
        switch (command.Verb)
        {
            case "open":
                Connect(command.Session, _server!.Open());
                PrintLine("opened");
                break;
            case "attach":
                var attached = _server!.Attach(_connections[command.Session][^1], command.Option("password") != "wrong");
                if (attached is not null)
                    Connect(command.Session, attached);
                PrintLine(attached is null ? ReplyText.Of(ErrorCode.SessionExpired) : "attached");
                break;
            case "drop":
                ConnectionOf(command).Drop();
                PrintLine("dropped");
                break;
            case "auth":
                PrintLine(ReplyText.Of(ConnectionOf(command).Authenticate(command.Argument(0).Text, command.Argument(1).Bytes)));
                break;
            case "setwatches" or "setwatches2":
                long since = command.Option("zxid") is { } zxid
                    ? ZxidText.Parse(zxid) : _lastZxidSeen.GetValueOrDefault(command.Session);
                Print(command, ConnectionOf(command).Execute(CallParser.SetWatches(command, since)), isWrite: false);
                break;
            case "expire":
                Print(command, Engine.Expire(ConnectionOf(command)), isWrite: true);
                break;
            default:
                RunEngineCommand(command);
                break;
        }
    }

    private void RunEngineCommand(Command command)
    {
        switch (command.Verb)
        {
            case "hold":
                _holds = true;
                break;
            case "apply":
                _holds = false;
                while (_held.TryDequeue(out var held))
                    Print(held, Engine.ApplyNext(), isWrite: true);
                break;
            case "lose":
                _holds = false;
                _held.Clear();
                Engine.LoseInFlight();
                break;
            case "skip":
                Engine.SkipTo(ZxidText.Parse(command.Argument(0).Text));
                break;
            case "takeover":
                Engine.TakeOver();
                break;
            case "time":
                Engine.Time = long.Parse(command.Argument(0).Text);
                break;
            case "memory":
                Engine.HasRoomToGrow = command.Argument(0).Text != "full";
                break;
            case "ttl":
                Engine.IsTimeToLiveEnabled = command.Argument(0).Text != "off";
                break;
            case "sweep":
                Engine.Sweep();
                PrintEvents();
                break;
            case "unused":
                RunServiceWrite(command, new RemoveUnusedOperation(command.Argument(0).Bytes));
                break;
            case "level":
                RunServiceWrite(command, new RaiseFormatLevelOperation(int.Parse(command.Argument(0).Text)));
                break;
            case "address":
                ((EngineConnection)ConnectionOf(command)).SetAddress(command.Argument(0).Text);
                break;
            default:
                throw new FormatException($"no such command: {command.Line}");
        }
    }

    private void RunServiceWrite(Command command, WriteOperation operation)
    {
        if (!_holds)
        {
            Print(command, Engine.Execute(Caller.Service, operation), isWrite: true);
            return;
        }
        Engine.Validate(Caller.Service, operation);
        _held.Enqueue(command);
    }

    private void Hold(Command command, WriteOperation operation, OnceNumber once)
    {
        Engine.Validate(((EngineConnection)ConnectionOf(command)).Caller, operation, once);
        _held.Enqueue(command);
    }

    private IConnection ConnectionOf(Command command)
    {
        var ofSession = _connections[command.Session];
        return ofSession[command.Number("connection", ofSession.Count) - 1];
    }

    private void Connect(int session, IConnection connection)
    {
        if (!_connections.TryGetValue(session, out var ofSession))
            _connections.Add(session, ofSession = []);
        ofSession.Add(connection);
        _sessionNames[connection.SessionId] = session;
    }

    // Clients receive events before the response to a later read, so events are printed first.
    private void Print(Command command, Reply reply, bool isWrite)
    {
        PrintEvents();
        if (reply.Zxid > 0 && command.Verb is not ("setwatches" or "setwatches2"))
            _lastZxidSeen[command.Session] = reply.Zxid;
        _lines.AddRange(_text.Lines(reply, PastTenseOf(command.Verb), isWrite));
    }

    private void PrintLine(string line)
    {
        PrintEvents();
        _lines.Add(line);
    }

    private void PrintEvents()
    {
        foreach (var (session, connections) in _connections.OrderBy(pair => pair.Key))
        {
            foreach (var received in connections.SelectMany(connection => connection.TakeEvents()))
                _lines.Add(ReplyText.Of(session, received));
        }
    }

    private static string PastTenseOf(string verb) => verb switch
    {
        "close" or "expire" => "closed",
        "delete" or "deletetree" or "unused" => "deleted",
        _ => "ok",
    };
}
