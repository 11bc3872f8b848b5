using System.CommandLine;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>--accept-loss</c>, without which a command rejects a damaged source.</summary>
internal sealed class AcceptLossOption : Option<bool>
{
    public AcceptLossOption()
        : base("--accept-loss") => Description = "read a source up to its damage or gap, although later writes are lost";
}
