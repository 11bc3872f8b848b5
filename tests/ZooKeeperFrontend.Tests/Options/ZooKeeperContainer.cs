using Coordination.Hosting;
using Coordination.Hosting.Options;
using Coordination.Hosting.Options.Images;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The variables and folders of a container, with a temporary folder as its root.</summary>
internal sealed class ZooKeeperContainer : IDisposable
{
    private readonly TemporaryDirectory _root = new();

    /// <param name="variables">Items <c>NAME=VALUE</c>, separated by <c>|</c>. A <c>~</c> stands for the root.</param>
    /// <param name="isOurImage">Whether it has the variables of the Dockerfile.</param>
    public ZooKeeperContainer(string variables = "", bool isOurImage = true)
    {
        string image = File.ReadLines(Path.Combine(RepositoryRoot.Path, "Dockerfile"))
            .Single(static line => line.StartsWith("ENV ", StringComparison.Ordinal))["ENV ".Length..];
        string all = isOurImage ? $"{image.Replace(' ', '|').Replace("=/", "=~/")}|{variables}" : variables;
        foreach (string[] pair in all.Split('|', StringSplitOptions.RemoveEmptyEntries).Select(static item => item.Split('=', 2)))
            Variables[pair[0]] = Expand(pair[1]);
        Directory.CreateDirectory(Expand("~/tmp"));
    }

    public Dictionary<string, string> Variables { get; } = [];

    public List<string> Reports { get; } = [];

    public void Dispose() => _root.Dispose();

    public string Expand(string text) => text.Replace("~", _root.Path.Replace('\\', '/'));

    public void Write(string path, string text = "")
    {
        Directory.CreateDirectory(Path.GetDirectoryName(Expand(path))!);
        File.WriteAllText(Expand(path), Expand(text));
    }

    public void WriteSnapshot(string dataDir) => Write($"{dataDir}/version-2/snapshot.0");

    public ContainerConfiguration ReadConfiguration() => new(new Container(Variables, Expand("~")), null);

    /// <param name="arguments">The command line, separated by spaces.</param>
    public OptionSources Read(string arguments = "") => OptionSources.Read(
        [.. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Expand)], Variables, [], Expand("~"));

    public Hosting.Options.SiloOptions ReadOptions(string arguments = "") => SiloOptionsReader.Read(Read(arguments).Configuration);

    /// <summary>Runs the checks of a start, with ports on loopback.</summary>
    public Task<SiloSetup> SetUpAsync(string arguments = "") => SiloSetup.ReadAsync(
        Read($"--client-address 127.0.0.1 --client-port {FreePort.Take()} --http-port 0 {arguments}"), Reports.Add, default);
}
