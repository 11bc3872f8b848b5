using System.Diagnostics;

namespace Coordination.Scheduler.Live;

/// <summary>How to start what runs beside the view.</summary>
internal static class Programs
{
    /// <summary>A node: this program once more.</summary>
    public static ProcessStartInfo Node(string name, IEnumerable<string> arguments) =>
        Dotnet(Path.Combine(AppContext.BaseDirectory, "Coordination.Scheduler.dll"), ["node", .. arguments, "--Scheduler:Node", name]);

    /// <summary>A silo, which was built with this program.</summary>
    /// <param name="folder">What its folder is below.</param>
    /// <param name="ports">Its ports.</param>
    public static ProcessStartInfo Silo(string folder, SiloPorts ports)
    {
        // samples/Scheduler/bin/Release/net11.0, and beside it src/Silo/bin/Release/net11.0.
        string here = AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar);
        var bin = new DirectoryInfo(here);
        while (bin.Name != "bin")
            bin = bin.Parent ?? throw new InvalidOperationException($"{here} is not in the repository");
        string repository = Path.Combine(bin.FullName, "..", "..", "..");
        string silo = Path.GetFullPath(
            Path.Combine(repository, "src", "Silo", "bin", Path.GetRelativePath(bin.FullName, here), "Coordination.Silo.dll"));
        return Dotnet(
            silo,
            [
                "--client-port", $"{ports.Client}", "--gateway-port", $"{ports.Gateway}", "--http-port", "0",
                "--data-dir", Path.Combine(folder, "silo"),
            ]);
    }

    private static ProcessStartInfo Dotnet(string assembly, IEnumerable<string> arguments)
    {
        string? host = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH");
        return new ProcessStartInfo(string.IsNullOrEmpty(host) ? "dotnet" : host, [assembly, .. arguments]);
    }
}
