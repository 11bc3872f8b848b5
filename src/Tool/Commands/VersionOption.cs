using System.CommandLine;
using Coordination.Client;

namespace Coordination.Tool.Commands;

/// <summary>The option <c>--version</c> of writes.</summary>
internal static class VersionOption
{
    public static Option<int> Create(string description = "only if the znode has this version")
    {
        // After 2^31 writes, a version is negative.
        var option = NumberOption.Create("--version", "VERSION", description, int.MinValue, ICoordinationClient.AnyVersion);
        option.Aliases.Add("-v");
        return option;
    }
}
