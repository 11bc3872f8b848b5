using System.CommandLine;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Restoring;
using Coordination.Inspection.Times;
using Coordination.Tool.Commands.Backups;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;
using static System.FormattableString;

namespace Coordination.Tool.Commands.Past;

/// <summary><c>undo</c>: returns a subtree of a running service to an earlier state.</summary>
internal sealed class UndoCommand
{
    private readonly Argument<string> _path = PathArgument.Create("the subtree, which need not exist any more");
    private readonly Option<Moment?> _to =
        MomentOption.Create("--to", "restore the state of this moment, such as 10m or 14:05", changesData: true);
    private readonly Option<Moment?> _before =
        MomentOption.Create("--before", "restore the state just before this change, whose zxid 'history' shows", changesData: true);

    private readonly Option<string> _backup = FileOption.Create(
        "--backup", "restore the state of this backup; with --to or --before, take only what the log lacks from it");

    private readonly Option<bool> _keepsNew =
        new("--keep-new") { Description = "do not delete the znodes that were created since" };
    private readonly Option<bool> _isPartial =
        new("--partial") { Description = "restore the other znodes if some have an unknown earlier state, or need --force" };

    private readonly Option<bool> _isForced = new("--force")
    {
        Description = "give all znodes their earlier ACLs, and overwrite znodes that were created again",
    };

    private readonly Option<bool> _isDryRun = new("--dry-run") { Description = "only show the changes" };
    private readonly Option<bool> _isConfirmed = new("--yes", "-y") { Description = "do not ask for the confirmation" };

    public static Command Create()
    {
        var undo = new UndoCommand();
        var command = new Command("undo", "Return a znode and everything below it to an earlier state, from the log or a backup.")
        {
            undo._path, undo._to, undo._before, undo._backup, undo._keepsNew, undo._isPartial, undo._isForced,
            undo._isDryRun, undo._isConfirmed,
        };
        BackupCommands.SetAction(command, undo.RunAsync);
        return command;
    }

    private async Task<int> RunAsync(CommandScope scope)
    {
        var arguments = scope.Arguments;
        string path = arguments.GetValue(_path)!;
        string? backup = arguments.GetValue(_backup);
        var moment = ReadMoment(arguments);
        bool isDryRun = arguments.GetValue(_isDryRun), asks = !isDryRun && !arguments.GetValue(_isConfirmed);
        if (moment is null && backup is null)
            throw new ToolException(ExitCode.Usage, "undo needs --to, --before or --backup; 'history' shows the times and zxids");
        if (ServerPaths.Contains(path) && !scope.HasRoot)
            throw new ToolException(ExitCode.Usage, $"{path} belongs to the server; 'quota' sets quotas");
        if (asks && (ToolHost.Current.IsInputRedirected || scope.IsJson || backup == "-"))
        {
            throw new ToolException(
                ExitCode.Usage, "undo asks for a confirmation, which needs a terminal and text output; use --yes or --dry-run");
        }
        var client = await scope.ConnectAsync(isReadOnly: isDryRun && backup is not null && moment is null);
        var earlier = new EarlierTreeReader(scope, client, path);
        if (moment is { } given)
            await earlier.ReadLogAsync(given, backup);
        else
            await earlier.ReadBackupAsync(backup!, findsAbsent: !arguments.GetValue(_keepsNew));
        var consent = arguments.GetValue(_isForced) ? UndoConsent.Given : UndoConsent.None;
        var plan =
            await UndoPlan.CreateAsync(client, earlier.Tree, arguments.GetValue(_keepsNew), consent, scope.CancellationToken);
        Messages.Hint($"Changes that return {path} to its state {earlier.Description}:");
        if (isDryRun || !scope.IsJson)
            await ChangeList.WriteAsync(scope, plan.Changes.ToAsyncEnumerable(), []);
        ReportNotes(plan);
        if (earlier.Deletion is var (root, start))
        {
            Messages.Warning(
                $"this moment is inside the deletion of {Printable.Line(root)}, so the znodes that it had deleted by then are not "
                + $"restored. To restore all of them, use --before {ZnodeText.Hex(start)}");
        }
        int exitCode = Report(earlier.Tree.Gaps, plan.Rule.Risks, consent);
        if (isDryRun)
            return exitCode;
        if (exitCode != ExitCode.Success && !arguments.GetValue(_isPartial))
        {
            string advice = plan.Changes.Count > 0 ? "; --partial restores the rest" : "";
            throw new ToolException(exitCode, $"nothing was changed{advice}");
        }
        if (asks && plan.Changes.Count > 0)
            await Confirmation.AskAsync($"Apply these changes ({plan.Summary})?", scope.CancellationToken);
        await new UndoWriter(scope, client, plan).WriteAsync(earlier.Repetition);
        return exitCode;
    }

    private static void ReportNotes(UndoPlan plan)
    {
        if (plan.Changes.Count == 0)
            Messages.Hint("None.");
        if (plan.Kept is [var first, ..])
        {
            Messages.Hint(Invariant(
                $"New znodes stay if they have ephemeral or hidden children: {plan.Kept.Count:N0}, such as {first}."));
        }
        if (plan.Rule.WithLatestAcl is [var example, ..] latest)
        {
            string others = latest.Count == 1 ? "" : Invariant($" and {latest.Count - 1:N0} more");
            Messages.Warning($"without --force, these znodes get their latest ACLs: {Printable.Line(example)}{others}");
        }
        var work = new RepeatableWork();
        foreach (var change in plan.Changes.Where(static change => change.ChangesData))
            work.Add(change.Path, change.After!.Data.Span, isCreated: change.Kind == ChangeKind.Create);
        work.Report(plan.KeepsElementIds);
    }

    /// <summary>Prints the gaps and the risks, and returns the exit code.</summary>
    private static int Report(UndoGaps gaps, UndoGaps risks, UndoConsent consent)
    {
        foreach (var gap in gaps.All)
        {
            Messages.Error($"{(gap.Count == 0 ? "some" : "these")} znodes cannot be restored, because {gap.Reason}");
            List(gap);
        }
        foreach (var risk in risks.All)
        {
            if (consent == UndoConsent.Given)
                Messages.Warning($"--force changes these znodes, although {risk.Reason}");
            else
                Messages.Error($"these znodes need --force, because {risk.Reason}");
            List(risk);
        }
        var failure = gaps.All.Concat(consent == UndoConsent.Given ? [] : risks.All).FirstOrDefault();
        return failure is null ? ExitCode.Success : ExitCode.Of(failure.Kind);
    }

    private static void List(UndoGap gap)
    {
        foreach (string path in gap.Paths)
            Messages.Hint($"  {Printable.Line(path)}");
        if (gap.Count > gap.Paths.Count)
            Messages.Hint(Invariant($"  and {gap.Count - gap.Paths.Count:N0} more"));
    }

    private Moment? ReadMoment(ParseResult arguments)
    {
        if (arguments.GetValue(_before) is not { } before)
            return arguments.GetValue(_to);
        return arguments.GetValue(_to) is not null ? throw new ToolException(ExitCode.Usage, "--to excludes --before")
            : before.Zxid is { } zxid ? new Moment(Math.Max(0, zxid - 1))
            : new Moment(Time: PastReader.PointOf(before)!.Value.JustBeforeTime().Time);
    }
}
