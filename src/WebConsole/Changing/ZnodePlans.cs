using Coordination.Inspection.Formats;

namespace Coordination.WebConsole.Changing;

/// <summary>Plans the changes of a single znode: create, edit and restore.</summary>
internal sealed class ZnodePlans(ConsoleRequest request, ICoordinationClient client)
{
    private const int MaxDiffLines = 400;
    private const int MaxNewParents = 100;

    private static readonly Acl[] _ownAcl = [new(Permissions.All, new Identity("auth", ""))];

    /// <summary>Plans a child of the request's znode. The name may contain parents that do not exist yet.</summary>
    public async Task<ChangePlan> CreateAsync(string name, byte[] data, bool isSequential, string access)
    {
        if (name.Length == 0)
            throw ConsoleException.BadRequest("Enter a name.");
        string path = RequestPaths.Check(Paths.Child(request.Path, name), isSequential);
        if (!isSequential)
            await ExpectMissingAsync(path);
        var options = new CreateOptions
        {
            Mode = isSequential ? CreateMode.PersistentSequential : CreateMode.Persistent,
            Acl = access switch
            {
                "everyone" => [Acl.Open],
                "me" => _ownAcl,
                _ => await InheritAclAsync(path),
            },
        };
        string summary = isSequential ? $"Create {path}, with a number at the end of the name." : $"Create {path}.";
        return await CreateAsync(summary, path, data, options);
    }

    /// <summary>Plans new data for the request's znode.</summary>
    /// <param name="data">The data.</param>
    /// <param name="openedZxid">The mzxid that the znode had when the user began to edit; empty if there is none.</param>
    public async Task<ChangePlan> SetAsync(byte[] data, string openedZxid)
    {
        CheckLength(request.Path, data);
        var znode = await client.GetDataAsync(request.Path, request.Token);
        if (znode.Data.Span.SequenceEqual(data))
            throw new ConsoleException(StatusCodes.Status409Conflict, $"{request.Path} has this data already.");
        var change = new PlannedChange(PlannedChange.SetData, request.Path) { Data = data, Basis = znode.Stat };
        return new ChangePlan($"Set the data of {request.Path}, if it still has version {znode.Version}.", [change], request.Path)
        {
            Diff = DataDiff.OfStored(znode.Data.Span, data, MaxDiffLines),
            Risks = DataSyntax.FindBreakage(request.Path, znode.Data.Span, data) is { } breakage ? [breakage] : [],
            Warnings = openedZxid.Length > 0 && openedZxid != Ids.Format(znode.Stat.Mzxid)
                ? ["Another client has changed this znode since you opened the editor. Saving replaces its change, as shown below."]
                : [],
        };
    }

    /// <summary>Plans to return the request's znode to the data that it had before a change.</summary>
    public async Task<ChangePlan> RestoreAsync(string change)
    {
        var entry = await request.History.FindAsync(request, change);
        if (entry is not { Before: { } data })
            throw new ConsoleException(StatusCodes.Status404NotFound, $"The log does not contain this value of {request.Path}.");
        if (await client.ExistsAsync(request.Path, request.Token) is not null)
            return await SetAsync(data, "");
        (IReadOnlyList<Acl> Acl, string[] Warnings) access =
            entry.Acl is null ? (await InheritAclAsync(request.Path), ["Its ACL is not in the log. It gets that of its parent."])
            : IsMasked(entry.Acl) ? (_ownAcl, ["Its ACL contained passwords, which the history hides. Only you get access."])
            : (entry.Acl, []);
        string summary = $"Create {request.Path} again, as a persistent znode.";
        var plan = await CreateAsync(summary, request.Path, data, new CreateOptions { Acl = access.Acl });
        return plan with { Warnings = access.Warnings };
    }

    /// <exception cref="ConsoleException">The server has hidden a part of the ACL.</exception>
    public static IReadOnlyList<Acl> CheckAcl(string path, IReadOnlyList<Acl> acl) =>
        IsMasked(acl)
            ? throw new ConsoleException(
                StatusCodes.Status403Forbidden, $"The ACL of {path} contains passwords. Copying it needs the permission admin.")
            : acl;

    public async Task ExpectMissingAsync(string path)
    {
        if (await client.ExistsAsync(path, request.Token) is not null)
            throw new NodeExistsException("create", path);
    }

    /// <summary>Plans the missing parents of a path, with the ACL of the nearest one that exists.</summary>
    public async Task<List<PlannedChange>> CreateParentsAsync(string path)
    {
        var missing = await FindMissingParentsAsync(path);
        var options = missing.Count == 0 ? CreateOptions.Persistent : new CreateOptions { Acl = await InheritAclAsync(path) };
        return missing.ConvertAll(
            parent => new PlannedChange(PlannedChange.Create, parent) { Data = Array.Empty<byte>(), Options = options });
    }

    /// <summary>Lists the parents of a path that do not exist, the highest one first.</summary>
    public async Task<List<string>> FindMissingParentsAsync(string path)
    {
        var missing = new List<string>();
        for (string? parent = Paths.Parent(path); parent is not (null or "/"); parent = Paths.Parent(parent))
        {
            if (await client.ExistsAsync(parent, request.Token) is not null)
                break;
            if (missing.Count == MaxNewParents)
                throw ConsoleException.BadRequest($"More than {MaxNewParents} parents of the path do not exist.");
            missing.Insert(0, parent);
        }
        return missing;
    }

    public static bool IsMasked(IReadOnlyList<Acl> acl) =>
        acl.Any(static entry => entry.Identity.Scheme == "digest" && entry.Identity.Id.EndsWith(":x", StringComparison.Ordinal));

    private async Task<ChangePlan> CreateAsync(string summary, string path, byte[] data, CreateOptions options)
    {
        CheckLength(path, data);
        var create = new PlannedChange(PlannedChange.Create, path) { Data = data, Options = options };
        List<PlannedChange> changes = [.. await CreateParentsAsync(path), create];
        return new ChangePlan(summary, changes, path) { Diff = DataDiff.OfStored([], data, MaxDiffLines) };
    }

    private async Task<IReadOnlyList<Acl>> InheritAclAsync(string path)
    {
        string parent = Paths.Parent((await FindMissingParentsAsync(path)).FirstOrDefault() ?? path) ?? "/";
        return CheckAcl(parent, (await client.GetAclAsync(parent, request.Token)).Entries);
    }

    private void CheckLength(string path, byte[] data)
    {
        if (data.Length > request.Server.MaxRequestLength)
        {
            throw new ConsoleException(
                StatusCodes.Status413PayloadTooLarge,
                $"The data of {path} has {data.Length:N0} bytes. "
                + $"A request to the server has at most {request.Server.MaxRequestLength:N0}.");
        }
    }
}
