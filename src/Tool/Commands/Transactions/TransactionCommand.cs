using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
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
        var transaction = new Transaction(client);
        foreach (var operation in operations)
            operation.AddTo(transaction);
        try
        {
            Print(scope, operations, await transaction.CommitAsync(scope.CancellationToken));
        }
        catch (TransactionFailedException exception) when (FailureMessage.Of(exception.Reason) is { } failure)
        {
            throw new ToolException(failure.ExitCode, $"{failure.Message}, so '{texts[exception.Index]}' failed, and nothing was changed");
        }
    }

    private static async Task<string[]> ReadLinesAsync(CancellationToken cancellationToken)
    {
        if (!Console.IsInputRedirected)
            return [];
        // Reading from a pipe cannot be cancelled.
        string text = await Task.Run(Console.In.ReadToEnd, CancellationToken.None).WaitAsync(cancellationToken);
        return [.. text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Where(static line => line[0] != '#')];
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
