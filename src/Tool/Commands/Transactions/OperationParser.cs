using System.CommandLine;
using Coordination.Tool.Commands.Shell;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Transactions;

/// <summary>Parses the operations of a transaction, which are written like the commands for single writes.</summary>
internal sealed class OperationParser
{
    private static readonly ParserConfiguration s_parsing = new() { ResponseFileTokenReplacer = null };

    private readonly Argument<string> _path = PathArgument.Create();
    private readonly DataInput _createdData = new();
    private readonly DataInput _newData = new();
    private readonly ZnodeOptions _znode = new();
    private readonly Option<int> _version = VersionOption.Create();
    private readonly RootCommand _root = [];

    public OperationParser()
    {
        // With the help option, -h and /h would hide errors, and be neither paths nor data.
        _root.Options.Clear();
        _root.Directives.Clear();
        var create = new Command("create") { _path };
        _createdData.AddTo(create);
        _znode.AddTo(create);
        var set = new Command("set") { _path };
        _newData.AddTo(set);
        set.Options.Add(_version);
        _root.Subcommands.Add(create);
        _root.Subcommands.Add(set);
        _root.Subcommands.Add(new Command("rm") { _path, _version });
        _root.Subcommands.Add(new Command("check") { _path, _version });
    }

    /// <exception cref="ToolException">The operation is invalid.</exception>
    public async Task<TransactionStep> ParseAsync(string text, int maxLength, CancellationToken cancellationToken)
    {
        var line = CommandLineText.Parse(text);
        if (line.Problem is { } mistake)
            throw Invalid(mistake);
        var arguments = _root.Parse(line.Words, s_parsing);
        if (EmptyOptions.Describe(arguments.CommandResult) is { } empty)
            throw Invalid(empty);
        if (arguments.Errors.Count > 0 || arguments.CommandResult.Command == _root)
            throw Invalid(arguments.CommandResult.Command == _root ? "an operation is create, set, rm or check" : arguments.Errors[^1].Message);
        string name = arguments.CommandResult.Command.Name;
        string path = arguments.GetValue(_path)!;
        int version = arguments.GetValue(_version);
        switch (name)
        {
            case "create":
                byte[] data = await _createdData.ReadAsync(arguments, maxLength, cancellationToken) ?? [];
                var options = _znode.ReadMode(arguments);
                return new TransactionStep(
                    name, path, (transaction, acl) => transaction.Create(path, data, options with { Acl = acl! }))
                {
                    Acl = _znode.ReadAcl(arguments),
                };
            case "set":
                byte[] newData = await _newData.ReadAsync(arguments, maxLength, cancellationToken)
                    ?? throw Invalid("DATA or --file FILE is missing");
                return new TransactionStep(name, path, (transaction, _) => transaction.SetData(path, newData, version));
            case "rm":
                return new TransactionStep(name, path, (transaction, _) => transaction.Delete(path, version));
            default:
                return new TransactionStep(name, path, (transaction, _) => transaction.Check(path, version));
        }

        ToolException Invalid(string problem) => new(ExitCode.Usage, $"in '{Secrets.HideInAcl(text)}': {problem}");
    }
}
