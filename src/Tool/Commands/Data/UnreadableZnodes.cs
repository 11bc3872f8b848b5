using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Tool.Output;
using static System.FormattableString;

namespace Coordination.Tool.Commands.Data;

/// <summary>The znodes that a command leaves out because their ACLs do not allow reading them.</summary>
internal sealed class UnreadableZnodes : SkippedZnodes
{
    /// <summary>Reports what the copy of a tree lacks, and returns the exit code.</summary>
    public static int Report(CopiedTree tree)
    {
        if (tree.EphemeralsNote is { } note)
            Messages.Hint(note);
        if (tree.FirstMasked is null)
            return Report(tree.Unreadable, ExitCode.Success);
        Messages.Error(CopiedTree.DescribeMasked(tree.FirstMasked));
        return Report(tree.Unreadable, ExitCode.AccessDenied);
    }

    /// <summary>Reports them, and returns the exit code of the command.</summary>
    /// <param name="exitCode">The exit code if all znodes could be read.</param>
    public int Report(int exitCode = ExitCode.Success) => Report(this, exitCode);

    private static int Report(SkippedZnodes znodes, int exitCode)
    {
        if (znodes.Count == 0)
            return exitCode;
        Messages.Error(znodes.Count == 1
            ? $"the ACL of {znodes.First} does not allow reading it; the result lacks it and everything below it"
            : Invariant($"the ACLs of {znodes.Count:N0} znodes, such as {znodes.First}, do not allow reading them; ")
                + "the result lacks them and everything below them");
        return ExitCode.AccessDenied;
    }
}
