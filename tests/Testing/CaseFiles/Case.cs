namespace Coordination.Testing.CaseFiles;

/// <summary>A case. It starts with a new server, on which session 1 is open.</summary>
internal sealed class Case(string name)
{
    private static readonly HashSet<string> s_engineVerbs =
        ["load", "skip", "takeover", "hold", "apply", "lose", "expire", "address", "memory", "time", "take", "ttl",
            "sweep", "unused", "deletetree"];

    public string Name { get; } = name;

    /// <summary>Why Apache ZooKeeper 3.8.0 responds differently; null if it does not.</summary>
    public string? Differs { get; set; }

    public List<CaseBlock> Blocks { get; } = [];

    /// <summary>Whether all commands of the case are in ZooKeeper's protocol.</summary>
    public bool IsForAnyServer => Differs is null && !Blocks.Any(block => block.Commands.Any(
        command => s_engineVerbs.Contains(command.Verb) || command.Option("connection") is not null
            || command.Option("once") is not null));
}
