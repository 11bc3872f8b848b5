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
