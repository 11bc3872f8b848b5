using System.CommandLine;
using Coordination.Server.Backups;
using Coordination.Storage.Backups.Changes;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Backups;

/// <summary>The options that choose a chain in a folder of backups.</summary>
internal sealed class ChainOptions
{
    public const string LogAdvice = "If the original data folders or database still exist, 'restore --log' adds their writes";

    private readonly Option<string?> _service =
        new("--service") { Description = "in a folder with several services: use this one", HelpName = "NAME" };

    private readonly Option<string?> _last =
        new("--last") { Description = "in a folder: use the chain that ends with this file", HelpName = "FILE" };

    private Option<string?>[] All => [_service, _last];

    public void AddTo(Command command) => Array.ForEach(All, command.Options.Add);

    /// <summary>The given options, for another process.</summary>
    public IEnumerable<string> Repeat(ParseResult arguments) =>
        All.SelectMany(option => arguments.GetValue(option) is { } value ? (string[])[option.Name, value] : []);

    /// <returns>Null if the source is no folder.</returns>
    public async Task<BackupCatalog?> ReadCatalogAsync(CommandScope scope, string source)
    {
        var arguments = scope.Arguments;
        if (source == BackupInput.StandardInput || !Directory.Exists(source))
        {
            return Repeat(arguments).Any()
                ? throw new ToolException(ExitCode.Usage, $"--service and --last need a folder, but {source} is none")
                : null;
        }
        string? ofLast = arguments.GetValue(_last) is { } last ? BackupCatalog.ServiceOf(last) : null;
        return await BackupCatalog.ReadAsync(source, arguments.GetValue(_service) ?? ofLast, scope.CancellationToken);
    }

    /// <exception cref="ToolException">A file is damaged or missing, and that is not accepted.</exception>
    public Task<BackupChain> FindAsync(
        CommandScope scope, BackupCatalog catalog, ReplayLimit limit, bool acceptsLoss, Action<ChainGap>? onGap = null,
        TimeSearch? times = null)
    {
        var search = new ChainSearch(
            catalog, limit, damage => ReportLoss($"{damage}. Nothing is lost if other files or --log have its writes", acceptsLoss))
        {
            Times = times,
            OnWarning = Messages.Warning,
            OnGap = onGap ?? (gap => ReportLoss($"{gap.Description}. {LogAdvice}", acceptsLoss)),
        };
        return search.RunAsync(Path.GetFileName(scope.Arguments.GetValue(_last)), scope.CancellationToken);
    }

    /// <exception cref="ToolException">The loss is not accepted.</exception>
    public static void ReportLoss(string loss, bool isAccepted)
    {
        if (!isAccepted)
            throw new ToolException(ExitCode.Failure, $"{loss}. 'restore --accept-loss' restores as much as the other files allow");
        Messages.Warning(loss);
    }
}
