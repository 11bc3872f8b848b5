using System.Globalization;
using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Trees;

/// <summary>The znodes that a tree has and its copy lacks. Ephemeral znodes are not copied, so they and their parents
/// stay.</summary>
internal sealed class SurplusZnodes(ICoordinationClient client)
{
    private readonly List<string> _paths = [];

    /// <summary>The paths, parents first.</summary>
    public IReadOnlyList<string> Paths => _paths;

    /// <summary>Searches a tree.</summary>
    /// <param name="root">The root of the tree. If it does not exist, nothing is surplus.</param>
    /// <param name="isCopied">Whether the copy has a path.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    /// <exception cref="AccessDeniedException">A part of the tree cannot be listed.</exception>
    public async Task FindAsync(string root, Func<string, bool> isCopied, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes searched");
        var parentsOfEphemerals = new HashSet<string>();
        try
        {
            await foreach (var znode in new TreeReader(client).ReadAsync(root, cancellationToken))
            {
                progress.Add();
                if (znode.Stat is not { } stat)
                    throw new AccessDeniedException("getChildren", znode.Path);
                if (stat.EphemeralOwner != 0)
                    for (string? path = Inspection.Paths.Parent(znode.Path); path is not null && parentsOfEphemerals.Add(path);)
                        path = Inspection.Paths.Parent(path);
                else if (!isCopied(znode.Path))
                    _paths.Add(znode.Path);
            }
        }
        catch (NoNodeException)
        {
            // The root does not exist.
        }
        if (parentsOfEphemerals.Count > 0)
            _paths.RemoveAll(parentsOfEphemerals.Contains);
    }

    /// <summary>Keeps znodes that the copy has got since the search.</summary>
    public void Exclude(PathSet copied) => _paths.RemoveAll(copied.Contains);

    /// <summary>Asks the user whether to delete them, if there are any.</summary>
    /// <param name="source">What does not contain them.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="ToolException">The answer is no.</exception>
    public async Task ConfirmAsync(string source, CancellationToken cancellationToken)
    {
        if (_paths.Count == 0)
            return;
        string count = _paths.Count.ToString("N0", CultureInfo.InvariantCulture);
        await Confirmation.AskAsync(
            $"Delete znodes that {source} does not contain ({count}, such as {_paths[0]})?", cancellationToken);
    }

    /// <summary>Deletes them, children first.</summary>
    public async Task DeleteAsync(CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes deleted");
        await foreach (var _ in ReadAhead.SelectAsync(Enumerable.Reverse(_paths), path => DeleteAsync(path, cancellationToken)))
            progress.Add();
    }

    private async Task<bool> DeleteAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            await client.DeleteAsync(path, cancellationToken: cancellationToken);
            return true;
        }
        catch (NoNodeException)
        {
            return false;
        }
    }
}
