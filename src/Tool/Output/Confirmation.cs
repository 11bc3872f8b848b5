using Coordination.Inspection;

namespace Coordination.Tool.Output;

/// <summary>Asks the user before something that cannot be undone.</summary>
internal static class Confirmation
{
    /// <summary>Asks a question, and returns if the answer is yes.</summary>
    /// <exception cref="ToolException">The answer is no.</exception>
    public static async Task AskAsync(string question, CancellationToken cancellationToken)
    {
        ToolHost.Current.Error.Write($"{Printable.Line(question)} [y/N] ");
        string? answer = await TerminalInput.ReadLineAsync(cancellationToken);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new ToolException(ExitCode.Failure, "nothing was changed");
    }
}
