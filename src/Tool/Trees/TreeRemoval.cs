using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Trees;

/// <summary>Runs a <see cref="SubtreeDeletion"/> for <c>rm -r</c>, and shows its progress.</summary>
internal sealed class TreeRemoval(ICoordinationClient client, string root, int version)
{
    private const int MaxAttempts = 5;

    private List<string> _paths = [];

    /// <summary>How many znodes there are, the root included.</summary>
    public int Count => _paths.Count;

    /// <summary>Whether all of them go in one transaction.</summary>
    public bool IsAtomic => !SubtreeDeletion.Divide(_paths).Skip(1).Any();

    /// <summary>Lists what is to be deleted.</summary>
    /// <exception cref="AccessDeniedException">A part of the tree cannot be listed.</exception>
    public async Task ListAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes found");
        var listing = new TreeReader(client).ReadAsync(root, cancellationToken).Select(static znode => (znode.Path, znode.Stat));
        _paths = await SubtreeDeletion.PlanAsync(listing, (path, _) =>
        {
            progress.Add();
            return path;
        });
    }

    /// <summary>Deletes them, and what other clients have added since they were listed.</summary>
    public async Task DeleteAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes deleted");
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                foreach (var part in SubtreeDeletion.Divide(_paths))
                {
                    await SubtreeDeletion.CommitAsync(client, part, root, version, cancellationToken);
                    progress.Add(part.Count);
                }
                return;
            }
            catch (TransactionFailedException exception)
                when (attempt < MaxAttempts && exception.Reason is NoNodeException or NotEmptyException)
            {
                // Another client has created or deleted znodes in the tree. If it has deleted the root, this throws.
                await ListAsync(cancellationToken);
            }
        }
    }
}
