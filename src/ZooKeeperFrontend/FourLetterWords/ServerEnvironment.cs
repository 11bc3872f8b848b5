using System.Net;
using System.Reflection;
using System.Runtime.InteropServices;

namespace Coordination.ZooKeeperFrontend.FourLetterWords;

/// <summary>The response to <c>envi</c>: ZooKeeper's names, without those of the JVM.</summary>
internal static class ServerEnvironment
{
    /// <summary>Names and values, in ZooKeeper's order.</summary>
    public static IEnumerable<KeyValuePair<string, string>> List(ServerVersion version)
    {
        yield return new("zookeeper.version", version.ToString());
        yield return new("host.name", Dns.GetHostName());
        yield return new("dotnet.version", Environment.Version.ToString());
        yield return new("os.name", OperatingSystem.IsLinux() ? "Linux" : RuntimeInformation.OSDescription);
        yield return new("os.arch", RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant() is "x64"
            ? "amd64" : RuntimeInformation.OSArchitecture.ToString().ToLowerInvariant());
        yield return new("os.version", Environment.OSVersion.Version.ToString());
        yield return new("user.name", Environment.UserName);
        yield return new("user.home", Environment.GetFolderPath(Environment.SpecialFolder.UserProfile));
        yield return new("user.dir", Environment.CurrentDirectory);
        yield return new("os.memory.max", $"{GC.GetGCMemoryInfo().TotalAvailableMemoryBytes >> 20}MB");
        yield return new("os.memory.total", $"{Environment.WorkingSet >> 20}MB");
    }
}

/// <summary>The version that the server reports.</summary>
/// <remarks>Clients and scripts compare it with ZooKeeper's, so it starts with the compatible ZooKeeper version.</remarks>
internal sealed class ServerVersion
{
    private const string ZooKeeper = "3.9.5";

    private readonly string _text = $"{ZooKeeper}-coordination-{Own()}, built on {Built():yyyy-MM-dd HH:mm} UTC";

    /// <inheritdoc/>
    public override string ToString() => _text;

    private static string Own() => typeof(ServerVersion).Assembly.GetName().Version?.ToString(3) ?? "0";

    private static DateTime Built() => File.GetLastWriteTimeUtc(
        Path.Combine(AppContext.BaseDirectory, Assembly.GetExecutingAssembly().GetName().Name + ".dll"));
}
