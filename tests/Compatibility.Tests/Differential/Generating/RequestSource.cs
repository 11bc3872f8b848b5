using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Generating;

/// <summary>Generates requests of all kinds.</summary>
internal sealed class RequestSource(Random random)
{
    private static readonly byte[]?[] s_data = [null, [], "x"u8.ToArray(), "yy"u8.ToArray(), new byte[100]];
    private static readonly int[] s_lengths = [5_000, 100_000, 1_048_300, 1_048_575, 1_200_000];
    private static readonly int[] s_invalidModes = [4, 5, 6, 7, -1, 99];
    private static readonly long[] s_unusualTtls = [0, -1, 1, 1L << 40, (1L << 40) - 1, long.MaxValue, long.MinValue];

    private static readonly string?[] s_members = [null, null, "", "2", "server.2=localhost:2888:3888;2181", "nonsense"];

    private readonly AclSource _acls = new(random);
    private readonly Dictionary<string, WatchKind> _watchKinds = [];
    private readonly bool _mixesWatchKinds = Draw.OneIn(random, 4);

    public PathSource Paths { get; } = new(random);

    /// <summary>Whether requests may exceed the maximum length. They may not in a batch, because ZooKeeper closes the connection
    /// without responding to earlier requests.</summary>
    public bool MayBeTooLong { get; set; } = true;

    public Request Create(int session)
    {
        var operation = random.Next(16) switch
        {
            < 7 => OperationCode.Create,
            < 13 => OperationCode.Create2,
            13 => OperationCode.CreateContainer,
            _ => OperationCode.CreateTtl,
        };
        var mode = operation switch
        {
            OperationCode.CreateContainer => CreateMode.Container,
            OperationCode.CreateTtl when !Draw.OneIn(random, 8) => (CreateMode)random.Next(5, 7),
            _ => Draw.OneIn(random, 25) ? (CreateMode)Draw.From(random, s_invalidModes) : (CreateMode)random.Next(4),
        };
        string path = Paths.Next();
        if (!PathSource.IsInside(path) && mode is (CreateMode.PersistentSequential or CreateMode.EphemeralSequential
            or CreateMode.PersistentSequentialWithTtl))
        {
            mode = CreateMode.Ephemeral;
        }

        // An invalid time to live, with a mode that does not have one, would crash ZooKeeper 3.8.
        bool hasTtl = mode is CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl;
        long ttl = hasTtl && Draw.OneIn(random, 4) ? Draw.From(random, s_unusualTtls) : 1_000_000;
        return new CreateRequest(session, operation, path, NextData(), mode, _acls.NextOrOpen(), ttl);
    }

    public Request Delete(int session) => new DeleteRequest(session, Paths.Next(), NextVersion());

    public Request SetData(int session) => new SetDataRequest(session, Paths.Next(), NextData(), NextVersion());

    public Request Check(int session) => new CheckRequest(session, Paths.Next(), NextVersion());

    public Request SetAcl(int session) => new SetAclRequest(session, Paths.Next(), _acls.Next(), NextVersion());

    public Request GetAcl(int session) => new GetAclRequest(session, Paths.Next());

    public Request Read(int session) => Read(session, Paths.Next());

    public Request Plain(int session)
    {
        var operation = Draw.From(
            random,
            [
                OperationCode.Sync, OperationCode.GetEphemerals, OperationCode.GetAllChildrenNumber, OperationCode.WhoAmI,
            ]);
        string path = operation switch
        {
            OperationCode.GetEphemerals => Paths.NextPrefix(),
            OperationCode.Sync or OperationCode.GetAllChildrenNumber => Paths.NextReturnable(),
            _ => "",
        };
        return new PlainRequest(session, operation, path);
    }

    public Request Authenticate(int session)
    {
        var (scheme, credentials) = _acls.NextIdentity();
        return new AuthenticateRequest(session, scheme, credentials);
    }

    /// <summary>Returns an authentication that succeeds. After a failed one, ZooKeeper closes the connection without responding to
    /// earlier requests.</summary>
    public Request AuthenticateAccepted(int session)
    {
        var (scheme, credentials) = _acls.NextAcceptedIdentity();
        return new AuthenticateRequest(session, scheme, credentials);
    }

    public Request Multi(int session)
    {
        List<Request> operations = [MultiPart(session), .. Draw.Some(random, 5, () => MultiPart(session))];
        if (Draw.OneIn(random, 30))
            operations.Clear();
        return new MultiRequest(session, OperationCode.Multi, operations);
    }

    public Request MultiRead(int session) =>
        new MultiRequest(session, OperationCode.MultiRead, Draw.Some(random, 6, () => MultiReadPart(session)));

    public Request Watch(int session)
    {
        var operation = Draw.From(
            random, [OperationCode.AddWatch, OperationCode.AddWatch, OperationCode.RemoveWatches, OperationCode.CheckWatches]);
        string path = Paths.Next();
        // For a path without a slash, ZooKeeper's response depends on whether any client has a recursive watch.
        if (!PathSource.IsInside(path))
            path = "~";
        var kind = KindOf(path);
        if (operation == OperationCode.AddWatch)
        {
            return kind == WatchKind.Standard
                ? Read(session, path)
                : new WatchRequest(session, operation, path, Draw.OneIn(random, 50) ? 9 : (int)kind - 1);
        }

        int type = random.Next(12) switch
        {
            0 => 9,
            1 => 4,
            2 => 5,
            < 7 when kind == WatchKind.Standard => random.Next(1, 3),
            _ => (int)WatcherType.Any,
        };
        return new WatchRequest(session, operation, path, type);
    }

    public Request SetWatches(int session)
    {
        var operation = Draw.From(random, [OperationCode.SetWatches, OperationCode.SetWatches2]);
        int kinds = operation == OperationCode.SetWatches ? 3 : 5;
        List<IReadOnlyList<string>?> paths = [];
        for (int i = 0; i < kinds; i++)
        {
            int kind = i;
            paths.Add(
                Draw.OneIn(random, 60) ? null : Draw.Some(random, 3, () => NextWatched(Math.Max(0, kind - 2))));
        }

        return new SetWatchesRequest(session, operation, Draw.OneIn(random, 6) ? null : random.Next(8), paths);
    }

    // Operation -10 is missing, because ZooKeeper would create a session without a client. So are successful checks outside of a
    // multi, because ZooKeeper 3.8 never responds to them.
    public Request Unknown(int session) => random.Next(10) switch
    {
        0 => new CheckRequest(session, "/nowhere/a", -1),
        1 => new DeleteContainerRequest(session, Paths.Next()),
        _ => new UnknownRequest(session, Draw.From(random, [10, 23, 99, 500, -1, 0, int.MaxValue])),
    };

    public Request Reconfigure(int session) => new ReconfigureRequest(
        session, Draw.From(random, s_members), Draw.From(random, s_members), Draw.From(random, s_members), NextVersion());

    private ReadRequest Read(int session, string path) => new(
        session,
        Draw.From(random, [OperationCode.Exists, OperationCode.GetData, OperationCode.GetChildren, OperationCode.GetChildren2]),
        path,
        KindOf(path) == WatchKind.Standard && random.Next(3) > 0);

    // Up to 3.8, a connection has only one kind of watch on a path: the last one. The comparison ends at this difference, so most
    // sequences use a single kind for each path.
    private WatchKind KindOf(string path)
    {
        if (_mixesWatchKinds || !_watchKinds.TryGetValue(path, out var kind))
            _watchKinds[path] = kind = (WatchKind)Math.Max(0, random.Next(5) - 2);
        return kind;
    }

    private string NextWatched(int kind)
    {
        const int MaxAttempts = 20;
        for (int i = 0; i < MaxAttempts; i++)
        {
            // ZooKeeper 3.8 accepts a null path only for persistent watches.
            string path = kind == (int)WatchKind.Standard && Draw.OneIn(random, 60) ? PathSource.Null : Paths.NextReturnable();
            if (path == PathSource.Null || KindOf(path) == (WatchKind)kind)
                return path;
        }

        string own = $"~/watched{kind}";
        _watchKinds[own] = (WatchKind)kind;
        return own;
    }

    private Request MultiPart(int session) => random.Next(40) switch
    {
        < 18 => CreateInMulti(session),
        < 25 => Delete(session),
        < 33 => SetData(session),
        < 39 => Check(session),
        _ => Draw.OneIn(random, 2) ? SetAcl(session) : MultiReadPart(session),
    };

    // ZooKeeper 3.8 checks only the mode, and 3.9 also the operation. An invalid mode makes 3.9 reject the whole multi when it is
    // decoded, but 3.8 only when it reaches the operation.
    private CreateRequest CreateInMulti(int session)
    {
        var create = (CreateRequest)Create(session);
        if (create.Operation == OperationCode.CreateContainer)
            return create with { Mode = CreateMode.Container };
        bool lacksTtl = create.Operation != OperationCode.CreateTtl
            && create.Mode is (CreateMode.PersistentWithTtl or CreateMode.PersistentSequentialWithTtl);
        return lacksTtl || !Enum.IsDefined(create.Mode) ? create with { Mode = CreateMode.Persistent, Ttl = 1 } : create;
    }

    private Request MultiReadPart(int session) => Draw.OneIn(random, 30)
        ? Check(session)
        : new ReadRequest(
            session, Draw.From(random, [OperationCode.GetData, OperationCode.GetChildren]), Paths.Next(), false);

    private byte[]? NextData() => Draw.OneIn(random, 300) && MayBeTooLong
        ? new byte[Draw.From(random, s_lengths)]
        : Draw.From(random, s_data);

    private int NextVersion() => random.Next(10) switch
    {
        < 5 => -1,
        < 9 => random.Next(3),
        _ => Draw.From(random, [-2, 7, int.MaxValue, int.MinValue]),
    };
}
