using System.CommandLine;

namespace Coordination.Tool.Commands.Backups;

/// <summary><c>--allow-founding</c>, with which the servers keep their options after a restore or a recovery.</summary>
internal sealed class AllowFoundingOption : Option<bool>
{
    public AllowFoundingOption()
        : base("--allow-founding") => Description = "let the data folder found an ensemble once, despite --no-founding";
}
