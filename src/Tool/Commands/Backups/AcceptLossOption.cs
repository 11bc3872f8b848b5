using System.CommandLine;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>--accept-loss</c>, without which a command rejects a source that can lack writes.</summary>
internal sealed class AcceptLossOption : Option<bool>
{
    public AcceptLossOption()
        : base("--accept-loss") =>
        Description = "use a source although it can lack writes: after damage or a gap, or a minority of an ensemble";

    /// <exception cref="ToolException">The option is not given.</exception>
    public void Expect(ParseResult arguments, string danger)
    {
        if (!arguments.GetValue(this))
            throw new ToolException(ExitCode.Failure, $"{danger}, or add {Name}. Nothing was changed");
    }
}
