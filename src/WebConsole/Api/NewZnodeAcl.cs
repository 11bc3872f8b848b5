namespace Coordination.WebConsole.Api;

/// <summary>The ACLs of the znodes that a request creates: that of the parameter <c>acl</c>, or else that of the parent.</summary>
internal sealed class NewZnodeAcl(ConsoleRequest request, ICoordinationClient client)
{
    private const string Parameter = "acl";

    private readonly Acl[]? _named = request.Http.Request.Query.TryGetValue(Parameter, out var values)
        ? [.. values.SelectMany(static value => AclEntryText.Split(value ?? "")).Select(Parse)]
        : null;

    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    public async Task<IReadOnlyList<Acl>> ForZnodeAsync()
    {
        if (_named is not null)
            return _named;
        var parent = await ReadParentAsync(request.Path);
        return parent.Entries ?? throw Failure(parent);
    }

    /// <param name="highest">The highest missing parent.</param>
    public async Task<IReadOnlyList<Acl>> ForParentsAsync(string highest)
    {
        var nearest = await ReadParentAsync(highest);
        return nearest.ForParents(_named) ?? throw Failure(nearest);
    }

    /// <summary>Checks that an existing znode has the ACL that the request names, on which the caller relies.</summary>
    /// <exception cref="NoNodeException">The znode does not exist.</exception>
    public async Task ExpectOnZnodeAsync()
    {
        if (_named is null)
            return;
        var present = (await client.GetAclAsync(request.Path, request.Token)).Entries;
        IEnumerable<Identity> logins = _named.Any(IsForLogins)
            ? (await client.WhoAmIAsync(request.Token)).Where(static identity => identity.Scheme != "ip")
            : [];
        bool isEqual = present.All(entry => _named.Any(named => Matches(named, entry)))
            && _named.All(named => present.Any(entry => Matches(named, entry)));
        if (!isEqual)
        {
            throw new ConsoleException(
                StatusCodes.Status409Conflict,
                $"{request.Path} exists with another ACL, so nothing was stored. Change its ACL, or omit {Parameter}.");
        }

        bool Matches(Acl named, Acl entry) =>
            IsForLogins(named) ? named.Permissions == entry.Permissions && logins.Have(entry) : named == entry;
    }

    private static bool IsForLogins(Acl entry) => entry.Identity.Scheme == "auth";

    // The message does not repeat the entry, because it may contain a password.
    private static Acl Parse(string text) => AclEntryText.TryParse(text, out var entry) && !AclEntryText.HasPassword(entry.Identity)
        ? entry
        : throw ConsoleException.BadRequest(
            $"The parameter {Parameter} must have URL-encoded entries such as world:anyone:r, auth::cdrwa or digest:USER:HASH:rw.");

    private ConsoleException Failure(ParentAcl parent) => new(
        StatusCodes.Status403Forbidden,
        $"The ACL of {parent.Path} cannot be copied to a new znode, because {parent.Problem}. Pass the parameter {Parameter}, "
        + $"such as {Parameter}=auth::cdrwa{(_named is null ? "" : ", with the permission to create children")}.");

    private async Task<ParentAcl> ReadParentAsync(string path)
    {
        try
        {
            return await ParentAcl.ReadAsync(client, path, request.Token);
        }
        catch (NoNodeException)
        {
            throw new NoNodeException("create", path);
        }
    }
}
