using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Commands;

namespace Coordination.Tool.Trees;

/// <summary>Creates and updates znodes, many at a time. Repeating all of it after an interruption is harmless.</summary>
/// <remarks>The ACL of a parent may forbid the client to create its children. Such a parent first has an additional entry for the
/// client, which <see cref="CompleteAsync"/> removes. <see cref="TreeComparison"/> limits the data in flight: the server answers
/// its reads after earlier writes.</remarks>
/// <param name="client">The client.</param>
/// <param name="newRoot">The first znode, if it must not exist; otherwise null.</param>
/// <param name="maxRequestLength">The limit of the servers.</param>
/// <param name="losses">Receives what the servers cannot store.</param>
internal sealed class TreeWriter(ICoordinationClient client, string? newRoot, int maxRequestLength, CopyLosses losses)
{
    private const int MaxBytesInFlight = 16 << 20;
    private const int AnyVersion = ICoordinationClient.AnyVersion;
    private const Permissions NeededPermissions = Permissions.Create | Permissions.Delete | Permissions.Write;

    private readonly Queue<Task> _writes = new();
    private readonly Stack<FinalAcl> _finalAcls = new();
    private IReadOnlyList<Acl>? _ownAcl;
    private long _bytesInFlight;
    // Null until the first znode with a time to live was created.
    private bool? _allowsTimeToLive;

    /// <summary>Whether each write fails unless its znode still has the versions of <see cref="TreeChange.Stat"/>, or is still
    /// missing. Parents are not created then.</summary>
    public bool IsConditional { get; init; }

    public long Created { get; private set; }

    public long Updated { get; private set; }

    /// <summary>Whether parents have additional entries. Writing everything again removes them.</summary>
    public bool HasTemporaryAcls { get; private set; }

    /// <summary>Starts a write. Parents must come before their children, or are created without data.</summary>
    /// <exception cref="NodeExistsException">The new root exists.</exception>
    public async Task WriteAsync(TreeChange change, CancellationToken cancellationToken)
    {
        if (_writes.Count == ReadAhead.MaxInFlight)
            await _writes.Dequeue();
        var content = change.After!;
        _bytesInFlight += content.Data.Length;
        // Without a comparison that reads ahead, nothing else limits them.
        if (IsConditional && _bytesInFlight > MaxBytesInFlight)
            await WaitAsync();
        var expected = IsConditional ? change.Stat : null;
        if (change.IsRecordOfJob)
        {
            _writes.Enqueue(ReplaceAsync(content, expected, cancellationToken));
            Updated++;
            return;
        }
        bool isCreated = change.Kind == ChangeKind.Create;
        if (isCreated && Created + Updated == 0 && !IsConditional)
            await CreateParentAsync(content, cancellationToken);
        bool isSet = !isCreated || content.NeedsSeparateSet(maxRequestLength);
        bool needsPermissions = (content.HasChildren && !content.HasAclOfServer) || content.Counter > 0 || isSet;
        var acl = change.ChangesAcl && needsPermissions
            ? await TemporaryAclAsync(content, IsConditional ? expected?.Aversion + 1 ?? 0 : AnyVersion, cancellationToken)
            : content.Acl;
        // The client sends requests in the order of the calls, so a parent exists before its children without waiting for it.
        _writes.Enqueue(isCreated
            ? CreateAsync(content, acl, cancellationToken)
            : UpdateAsync(content, change.ChangesAcl ? acl : null, change.ChangesData, expected, cancellationToken));
        // If the new root exists, its children belong to another client. And a znode whose time to live is rejected must be created
        // again before its children.
        if (content.Path == newRoot || (isCreated && content.Options.HasTimeToLive && _allowsTimeToLive is null))
            await WaitAsync();
        if (isCreated)
            Created++;
        else
            Updated++;
    }

    /// <summary>Waits for all writes and sets the final ACLs.</summary>
    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        await WaitAsync();
        while (_finalAcls.TryPop(out var final))
        {
            if (_writes.Count == ReadAhead.MaxInFlight)
                await _writes.Dequeue();
            _writes.Enqueue(SetFinalAclAsync(final, cancellationToken));
        }
        await WaitAsync();
        HasTemporaryAcls = false;
    }

    /// <summary>Waits for all writes.</summary>
    public async Task WaitAsync()
    {
        while (_writes.TryDequeue(out var write))
            await write;
        _bytesInFlight = 0;
    }

    private async Task ReplaceAsync(ZnodeContent content, Stat? expected, CancellationToken cancellationToken)
    {
        try
        {
            await client.BeginTransaction().Delete(content.Path, expected?.Version ?? AnyVersion)
                .Create(content.Path, content.WrittenData, content.Options with { Acl = content.Acl })
                .CommitAsync(cancellationToken);
        }
        catch (TransactionFailedException failure)
        {
            throw failure.Reason;
        }
    }

    private async Task CreateAsync(ZnodeContent content, IReadOnlyList<Acl> acl, CancellationToken cancellationToken)
    {
        if (content.Options.HasTimeToLive && _allowsTimeToLive == false)
            content = content with { Options = CreateOptions.Persistent };
        var options = content.Options with { Acl = acl };
        bool needsSet = (content with { Acl = acl }).NeedsSeparateSet(maxRequestLength);
        for (bool hasParent = false; ; hasParent = true)
        {
            try
            {
                await client.CreateAsync(content.Path, needsSet ? default : content.WrittenData, options, cancellationToken);
                if (options.HasTimeToLive)
                    _allowsTimeToLive = true;
                if (needsSet)
                    await client.SetDataAsync(content.Path, content.Data, version: 0, cancellationToken);
                return;
            }
            catch (CoordinationException exception) when (exception.Code == ErrorCode.Unimplemented && options.HasTimeToLive)
            {
                _allowsTimeToLive = false;
                losses.AddTimeToLive(content.Path);
                await CreateAsync(content, acl, cancellationToken);
                return;
            }
            catch (NoNodeException) when (!hasParent && !IsConditional)
            {
                await CreateParentAsync(content, cancellationToken);
            }
            catch (NodeExistsException) when (!IsConditional && (content.Path != newRoot || content.Path == "/"))
            {
                // It was created as the parent of another znode, by another client, or as the root of the connection string.
                if (content.HasKnownType)
                    losses.CompareTypes(content, await ZnodeType.ReadAsync(client, content.Path, cancellationToken));
                var named = content.InheritsAcl ? null : acl;
                await UpdateAsync(content, named, isDataChanged: true, expected: null, cancellationToken);
                return;
            }
        }
    }

    private Task CreateParentAsync(ZnodeContent content, CancellationToken cancellationToken) => MissingParents.CreateAsync(
        client, content.Path, content.IsCopy ? content.Acl : null,
        $"create the parent of {content.Path} first, with 'create --parents --acl'", cancellationToken);

    private async Task SetFinalAclAsync(FinalAcl final, CancellationToken cancellationToken)
    {
        try
        {
            await client.SetAclAsync(final.Path, final.Acl, final.Version, cancellationToken);
        }
        catch (NoNodeException) when (final.CanExpire)
        {
            // The server has deleted the copy, as it would have deleted the source.
        }
    }

    // The ACL comes first, so that clients without permission never read the new data.
    private async Task UpdateAsync(
        ZnodeContent content, IReadOnlyList<Acl>? acl, bool isDataChanged, Stat? expected, CancellationToken cancellationToken)
    {
        if (acl is not null)
            await client.SetAclAsync(content.Path, acl, expected?.Aversion ?? AnyVersion, cancellationToken);
        if (isDataChanged)
            await client.SetDataAsync(content.Path, content.WrittenData, expected?.Version ?? AnyVersion, cancellationToken);
    }

    private async ValueTask<IReadOnlyList<Acl>> TemporaryAclAsync(
        ZnodeContent content, int finalVersion, CancellationToken cancellationToken)
    {
        if (content.Acl.Any(static entry => entry.Identity == Identity.Anyone && entry.Permissions.HasFlag(NeededPermissions)))
            return content.Acl;
        if (_ownAcl is null)
        {
            await WaitAsync();
            _ownAcl = await OwnAcl.ReadAsync(client, content.Path, cancellationToken);
        }
        _finalAcls.Push(new FinalAcl(content.Path, content.Acl, finalVersion, content.Options.Mode != CreateMode.Persistent));
        HasTemporaryAcls = true;
        return IsConditional ? [.. content.Acl, OwnAcl.Marker, .. _ownAcl] : [.. content.Acl, .. _ownAcl];
    }

    private sealed record FinalAcl(string Path, IReadOnlyList<Acl> Acl, int Version, bool CanExpire);
}
