using System.Globalization;
using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Tool.Output;

namespace Coordination.Tool.Trees;

/// <summary>Writes the changes that a comparison finds, and reports their numbers.</summary>
/// <param name="scope">The command.</param>
/// <param name="client">The client.</param>
/// <param name="losses">Receives what the written znodes lack.</param>
/// <param name="advice">How to continue after a failure.</param>
/// <param name="newRoot">The first znode, if it must not exist; otherwise null.</param>
internal sealed class TreeUpdate(
    CommandScope scope, ICoordinationClient client, CopyLosses losses, string advice, string? newRoot = null)
{
    private readonly TreeWriter _writer = new(client, newRoot, scope.MaxRequestLength, losses);
    private readonly TreeComparison _comparison = new(client, newRoot) { Losses = losses };
    private long _deleted;

    /// <summary>Makes the znodes equal to copies.</summary>
    /// <exception cref="NodeExistsException">The new root exists. Nothing was written.</exception>
    public async Task WriteAsync(IAsyncEnumerable<ZnodeContent> copies, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes written");
        var counters = new SequenceCounters(client, scope.MaxRequestLength);
        var noted = copies.Select(znode =>
        {
            counters.Add(znode);
            return znode;
        });
        try
        {
            await foreach (var change in _comparison.CompareAsync(noted, cancellationToken))
            {
                scope.BeginWrites();
                await _writer.WriteAsync(change, cancellationToken);
                progress.Add();
            }
            await _writer.WaitAsync();
            // Before the final ACLs, which may forbid it.
            await counters.AdvanceAsync(scope.BeginWrites, losses, cancellationToken);
            await _writer.CompleteAsync(cancellationToken);
        }
        catch (Exception) when (_writer.Created + _writer.Updated > 0)
        {
            progress.Dispose();
            Messages.Hint(advice);
            if (_writer.HasTemporaryAcls)
                Messages.Hint("Until it is complete, the ACLs of some parents have an additional entry for this client.");
            throw;
        }
    }

    public async Task DeleteAsync(SurplusZnodes surplus, CancellationToken cancellationToken)
    {
        scope.BeginWrites();
        await surplus.DeleteAsync(cancellationToken);
        _deleted += surplus.Paths.Count;
    }

    public void Report() =>
        Report(scope, losses, new UpdateJson(_writer.Created, _writer.Updated, _deleted, _comparison.Unchanged));

    public static void Report(CommandScope scope, CopyLosses losses, UpdateJson counts)
    {
        foreach (string loss in losses.Texts)
            Messages.Warning(loss);
        if (scope.IsJson)
        {
            JsonOutput.Write(counts);
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"created {counts.Created}, updated {counts.Updated}, deleted {counts.Deleted}, unchanged {counts.Unchanged}"));
    }
}
