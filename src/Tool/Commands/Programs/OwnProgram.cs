using System.Diagnostics;

namespace Coordination.Tool.Commands.Programs;

/// <summary>Starts this program again.</summary>
internal static class OwnProgram
{
    /// <summary>Creates the start info for a command.</summary>
    public static ProcessStartInfo StartInfo(params IEnumerable<string> arguments)
    {
        string file = Environment.ProcessPath ?? throw new InvalidOperationException("the program file is unknown");
        // Without an installation, the process is `dotnet coordination.dll`.
        bool isHost = Path.GetFileNameWithoutExtension(file).Equals("dotnet", StringComparison.OrdinalIgnoreCase);
        return new ProcessStartInfo(file, isHost ? [Path.Combine(AppContext.BaseDirectory, "coordination.dll"), .. arguments] : arguments);
    }
}
