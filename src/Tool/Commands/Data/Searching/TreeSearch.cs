using Coordination.Inspection.Trees;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Data.Searching;

/// <summary>Reads a tree and prints what a command finds in it, as soon as it is found.</summary>
/// <typeparam name="TMatch">What the command finds in a znode.</typeparam>
internal abstract class TreeSearch<TMatch>
    where TMatch : class
{
    private readonly UnreadableZnodes _unreadable = new();
    private long _found;

    /// <summary>Searches the tree, and returns the exit code.</summary>
    /// <param name="scope">The running command.</param>
    /// <param name="tree">The tree.</param>
    /// <param name="exitCodeIfNone">The exit code if nothing was found.</param>
    public async Task<int> RunAsync(CommandScope scope, IAsyncEnumerable<TreeZnode> tree, int exitCodeIfNone)
    {
        if (scope.IsJson)
            await WriteJsonAsync(tree);
        else
            await PrintAsync(tree);
        return _unreadable.Report(_found == 0 ? exitCodeIfNone : ExitCode.Success);
    }

    /// <summary>Examines a znode; null if it does not match.</summary>
    protected abstract TMatch? Find(TreeZnode znode);

    protected abstract void Print(TextWriter output, TMatch match);

    protected abstract JsonRecord ToJson(TMatch match);

    private async Task PrintAsync(IAsyncEnumerable<TreeZnode> tree)
    {
        using var progress = new Progress("znodes searched");
        await using var output = StandardOutput.OpenText();
        await foreach (var match in FindAllAsync(tree, progress))
        {
            // The display shares the terminal with the results; it appears again as the search continues.
            progress.Dispose();
            Print(output, match);
            if (StandardOutput.IsTerminal)
                await output.FlushAsync();
        }
    }

    private async Task WriteJsonAsync(IAsyncEnumerable<TreeZnode> tree)
    {
        using var output = JsonOutput.StartList();
        using (var progress = new Progress("znodes searched"))
        {
            await foreach (var match in FindAllAsync(tree, progress))
            {
                progress.Dispose();
                output.Add(ToJson(match));
            }
        }
        output.Complete();
    }

    private async IAsyncEnumerable<TMatch> FindAllAsync(IAsyncEnumerable<TreeZnode> tree, Progress progress)
    {
        await foreach (var znode in tree)
        {
            progress.Add();
            if (znode.Stat is null)
                _unreadable.Add(znode.Path);
            else if (Find(znode) is { } match)
            {
                _found++;
                yield return match;
            }
        }
    }
}
