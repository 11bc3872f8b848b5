using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Data.Copying;

/// <summary>Finds out whether the ACLs let a client delete a whole tree, without deleting a part of it.</summary>
/// <remarks>Only the server knows what an ACL grants this client. A transaction that deletes a znode and then checks it always
/// fails, and its error shows whether the deletion was permitted. One child for each ACL is enough.</remarks>
internal sealed class DeletionCheck(ICoordinationClient client, string root)
{
    private readonly Dictionary<string, string> _childrenByAcl = [];
    private ZnodeContent? _previous;

    /// <summary>Adds the next znode of a listing in which a first child directly follows its parent.</summary>
    public void Add(ZnodeContent znode)
    {
        if (_previous is { HasOpenAcl: false } parent && Paths.Parent(znode.Path) == parent.Path)
            _childrenByAcl.TryAdd(string.Join('\n', parent.Acl), znode.Path);
        _previous = znode;
    }

    /// <exception cref="TransactionFailedException">A znode may not be deleted.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // The audit log shows each attempt as a failed deletion, so an open parent gets none.
        bool isParentOpen = await PermittedReads.OrAsync(false, async () =>
            ZnodeContent.AreEqual((await client.GetAclAsync(Paths.Parent(root)!, cancellationToken)).Entries, [Acl.Open]));
        IEnumerable<string> paths = isParentOpen ? _childrenByAcl.Values : [root, .. _childrenByAcl.Values];
        foreach (string[] some in paths.Chunk(ReadAhead.MaxInFlight))
            await Task.WhenAll(some.Select(path => ProbeAsync(path, cancellationToken)));
    }

    private async Task ProbeAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            await client.BeginTransaction().Delete(path).Check(path, 0).CommitAsync(cancellationToken);
        }
        catch (TransactionFailedException failure) when (failure.Code != ErrorCode.NoAuth)
        {
            // The deletion is permitted.
        }
    }
}
