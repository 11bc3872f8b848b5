using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Finds the ACLs that a file leaves out. A new znode without an ACL gets that of its parent.</summary>
internal sealed class FileAcls(ICoordinationClient client, CancellationToken cancellationToken)
{
    // The ACLs that the file names for parents.
    private readonly Dictionary<string, IReadOnlyList<Acl>> _named = [];
    // The znodes to which an interrupted import has given an ACL of the file, and its own temporary entries.
    private readonly HashSet<string> _interrupted = [];
    // What the children of each parent get. The key of the root is empty, because its parent has no path for the client.
    private readonly Dictionary<string, Task<Source>> _sources = [];

    /// <summary>Leaves out each ACL that an import would choose anyway, and that allows everyone everything.</summary>
    /// <param name="client">The client.</param>
    /// <param name="znodes">A subtree, with parents before their children.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public static async IAsyncEnumerable<ZnodeContent> OmitAsync(
        ICoordinationClient client, IAsyncEnumerable<ZnodeContent> znodes,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var protectedParents = new PathSet();
        bool isFirst = true;
        await foreach (var znode in znodes.WithCancellation(cancellationToken))
        {
            bool isBelowOpen = isFirst
                ? (await ParentAcl.ReadAsync(client, znode.Path, cancellationToken)).Entries is [var entry] && entry == Acl.Open
                : !protectedParents.Contains(Paths.Parent(znode.Path)!);
            isFirst = false;
            if (znode.HasChildren && !znode.HasOpenAcl)
                protectedParents.Add(znode.Path);
            yield return znode with { InheritsAcl = znode.HasOpenAcl && isBelowOpen };
        }
    }

    /// <summary>Reads the ACLs of all parents before the first write, which may give a parent a temporary ACL.</summary>
    /// <returns>The znodes of the file, with the ACLs that they get if they are new.</returns>
    /// <exception cref="ToolException">The ACL for a new znode cannot be copied.</exception>
    public static async Task<IAsyncEnumerable<ZnodeContent>> CompleteAsync(
        ICoordinationClient client, ZnodeFile file, int maxRequestLength, CancellationToken cancellationToken)
    {
        var acls = new FileAcls(client, cancellationToken);
        if (!await acls.TryReadParentsAsync(file, maxRequestLength))
            await acls.ExpectExistingAsync(file);
        return file.ReadAsync().Select(acls.Complete);
    }

    private static string KeyOf(string child) => Paths.Parent(child) ?? "";

    /// <returns>False if the ACL of a parent cannot be copied.</returns>
    private async Task<bool> TryReadParentsAsync(ZnodeFile file, int maxRequestLength)
    {
        var childByParent = new Dictionary<string, string>();
        await foreach (var znode in file.ReadAsync().WithCancellation(cancellationToken))
        {
            if (znode.InheritsAcl)
                childByParent.TryAdd(KeyOf(znode.Path), znode.Path);
            else if (znode.HasChildren)
                _named[znode.Path] = znode.Acl;
            if (znode.InheritsAcl && (znode.HasChildren || znode.NeedsSeparateSet(maxRequestLength)))
                await NoteIfInterruptedAsync(znode.Path);
        }
        bool isComplete = true;
        await foreach (var (_, source) in ReadAhead.SelectAsync(childByParent.Values, FindAsync))
            isComplete &= source.Parent.Entries is not null;
        return isComplete;
    }

    private async Task NoteIfInterruptedAsync(string path)
    {
        if (!_named.TryGetValue(KeyOf(path), out var inherited))
            return;
        try
        {
            var present = (await client.GetAclAsync(path, cancellationToken)).Entries;
            if (!await OwnAcl.IsAddedAsync(client, present, inherited, cancellationToken))
                return;
            _named[path] = inherited;
            _interrupted.Add(path);
        }
        catch (CoordinationException exception) when (exception is NoNodeException or AccessDeniedException)
        {
            // The temporary entries would allow this read.
        }
    }

    // An existing znode keeps its ACL, and so needs no copy.
    private async Task ExpectExistingAsync(ZnodeFile file)
    {
        await foreach (var znode in file.ReadAsync().Select(Complete).Where(static znode => znode.KeepsAcl))
        {
            if (await client.ExistsAsync(znode.Path, cancellationToken) is null)
                throw (await FindAsync(znode.Path)).Parent.Failure($"give {znode.Path} an acl in the file");
        }
    }

    private ZnodeContent Complete(ZnodeContent znode)
    {
        if (!znode.InheritsAcl)
            return znode;
        if (_interrupted.Contains(znode.Path))
            return znode with { Acl = _named[znode.Path], InheritsAcl = false };
        var (parent, isOfServer) = FindAsync(znode.Path).Result;
        return parent.Entries is { } acl ? znode with { Acl = acl, HasAclOfServer = isOfServer } : znode with { KeepsAcl = true };
    }

    private Task<Source> FindAsync(string child)
    {
        lock (_sources)
        {
            if (!_sources.TryGetValue(KeyOf(child), out var source))
                source = _sources[KeyOf(child)] = ReadAsync(child);
            return source;
        }
    }

    private async Task<Source> ReadAsync(string child)
    {
        if (_named.TryGetValue(KeyOf(child), out var named))
            return new Source(new ParentAcl(KeyOf(child), named, null), IsOfServer: false);
        try
        {
            return new Source(await ParentAcl.ReadAsync(client, child, cancellationToken), IsOfServer: true);
        }
        catch (NoNodeException)
        {
            return Paths.Parent(child) is { } missing
                ? await FindAsync(missing)
                : new Source(await ParentAcl.ReadAboveRootAsync((CoordinationClient)client, cancellationToken), IsOfServer: true);
        }
    }

    private sealed record Source(ParentAcl Parent, bool IsOfServer);
}
