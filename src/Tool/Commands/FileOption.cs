using System.CommandLine;

namespace Coordination.Tool.Commands;

/// <summary>Options that name a file.</summary>
internal static class FileOption
{
    public static Option<string> Create(string name, string description) =>
        new(name) { Description = description, HelpName = "FILE" };
}
