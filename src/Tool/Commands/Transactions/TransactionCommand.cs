using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Protocol;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Transactions;

/// <summary><c>txn</c>: applies several writes together or not at all.</summary>
internal static class TransactionCommand
{
    public static Command Create()
    {
        var operations = new Argument<string[]>("OPERATION")
        {
            Description = "'create PATH [DATA]', 'set PATH DATA', 'rm PATH' or 'check PATH --version N', with the options of these commands; "
                + "lines of standard input if omitted",
            Arity = ArgumentArity.ZeroOrMore,
        };
        var command = new Command("txn", "Apply several writes together or not at all.") { operations };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(operations)!));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string[] texts)
    {
        if (texts.Length == 0)
            texts = await ReadLinesAsync(scope.CancellationToken);
        if (texts.Length == 0)
            throw new ToolException(ExitCode.Usage, "give at least one OPERATION, such as 'set PATH DATA'");
        var parser = new OperationParser();
        var operations = new List<TransactionStep>();
        foreach (string text in texts)
            operations.Add(await parser.ParseAsync(text, scope.MaxRequestLength, scope.CancellationToken));
        var client = await scope.ConnectAsync();
        try
        {
            var transaction = await BuildAsync(client, operations, scope.CancellationToken);
            Print(scope, operations, await transaction.CommitAsync(scope.CancellationToken));
        }
        catch (TransactionFailedException exception) when (FailureMessage.Of(exception.Reason) is { } failure)
        {
            throw new ToolException(failure.ExitCode, $"{failure.Message}, so '{texts[exception.Index]}' failed, and nothing was changed");
        }
    }

    /// <exception cref="TransactionFailedException">The parent of a new znode does not exist.</exception>
    private static async Task<Transaction> BuildAsync(
        ICoordinationClient client, List<TransactionStep> operations, CancellationToken cancellationToken)
    {
        var transaction = new Transaction(client);
        // The ACLs of the parents that were read, and of the znodes that the transaction creates.
        var known = new Dictionary<string, IReadOnlyList<Acl>>();
        foreach (var operation in operations)
        {
            if (operation.IsCreate)
                known[operation.Path] = operation.Acl ?? await InheritAsync(operation.Path);
            operation.AddTo(transaction, known.GetValueOrDefault(operation.Path));
        }
        return transaction;

        async Task<IReadOnlyList<Acl>> InheritAsync(string path)
        {
            string? parent = Paths.Parent(path);
            if (parent is not null && known.TryGetValue(parent, out var acl))
                return acl;
            try
            {
                acl = (await ParentAcl.ReadAsync(client, path, cancellationToken)).Copy(InheritedAcl.PassOption);
            }
            catch (NoNodeException missing)
            {
                throw new TransactionFailedException(transaction.Count, missing);
            }
            known[parent ?? path] = acl;
            return acl;
        }
    }

    private static async Task<string[]> ReadLinesAsync(CancellationToken cancellationToken)
    {
        if (!Console.IsInputRedirected)
            return [];
        var lines = new List<string>();
        await Task.Run(ReadAll, CancellationToken.None).WaitAsync(cancellationToken);
        return [.. lines];

        void ReadAll()
        {
            while (ScriptInput.ReadLine() is { } line)
                lines.Add(line.Trim());
        }
    }

    private static void Print(CommandScope scope, List<TransactionStep> operations, IReadOnlyList<TransactionResult> results)
    {
        if (!scope.IsJson)
        {
            using var output = StandardOutput.OpenText();
            foreach (var created in results.OfType<CreateResult>())
                output.WriteLine(Printable.Line(created.Path));
            return;
        }
        JsonOutput.WriteList(operations.Zip(results, static JsonRecord (operation, result) => result is SetDataResult set
            ? new StatJson(operation.Path, set.Stat) { Operation = operation.Name }
            : new OperationJson(operation.Name, (result as CreateResult)?.Path ?? operation.Path)));
    }
}
