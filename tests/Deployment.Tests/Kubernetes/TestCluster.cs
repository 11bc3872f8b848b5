using System.Diagnostics;
using Coordination.Cluster.Tests.Upgrading;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>The cluster of the folder Cluster. Its tests share it, and run one after another.</summary>
[CollectionDefinition(Collection, DisableParallelization = true)]
public sealed class TestCluster : IAsyncLifetime, ICollectionFixture<TestCluster>
{
    public const string Collection = "kubernetes";

    private const string ReleasedCommit = "2a6ad46cc9c1caa68b5e5ee648f9df2bbb9b79bd";
    private const string Ready = "ready ";

    private static readonly string s_scripts = Path.Combine(RepositoryRoot.Path, "tests/Deployment.Tests/Kubernetes/Cluster");

    private readonly Dictionary<string, Task> _images = [];
    private ChildProcess? _launcher;

    /// <summary>It is <c>$STATE</c> inside the cluster.</summary>
    public string Folder { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        // The script removes the cluster when its input ends, so also if this process is killed. In a session of its own and
        // without a parent, it survives whatever kills the processes of an interrupted test run.
        var start = new ProcessStartInfo("sh", ["-c", """exec setsid --fork "$0" up 2>&1""", $"{s_scripts}/cluster.sh"]);
        _launcher = new ChildProcess(start);
        string line = await _launcher.ReadLineAsync(4 * Wait.Timeout) ?? "";
        if (!line.StartsWith(Ready, StringComparison.Ordinal))
            Assert.Fail($"{line}\n{await StopAsync()}");
        Folder = line[Ready.Length..];
        await LoadImageAsync("pause");
        await LoadImageAsync("coordination");
    }

    /// <summary>Gives all nodes an image of images.sh, unless they have it.</summary>
    public Task LoadImageAsync(string name, string arguments = "")
    {
        if (!_images.TryGetValue(name, out var loading))
        {
            string command = $"'{s_scripts}/images.sh' '{Folder}' {name} {arguments}";
            _images[name] = loading = UserMachine.RunAsync(RepositoryRoot.Path, command, TimeSpan.FromMinutes(10));
        }
        return loading;
    }

    /// <summary>Loads the image of the latest release, and puts its files into <c>$STATE/released</c>.</summary>
    public async Task LoadReleaseAsync()
    {
        string build = await ReleasedBuild.GetAsync(ReleasedCommit, "src/Tool");
        await LoadImageAsync("released", $"{ReleasedCommit} '{build}/src/Tool'");
    }

    /// <summary>Creates the start info of a script that runs inside the cluster's namespaces.</summary>
    public ProcessStartInfo StartInfo(string script) =>
        new($"{s_scripts}/cluster.sh", ["run", Folder, "bash", "-eo", "pipefail", "-c", script]);

    public async ValueTask DisposeAsync()
    {
        // The test run deletes this folder unless a test has failed.
        if (Folder != "" && Environment.GetEnvironmentVariable("COORDINATION_SERVER_OUTPUT") is { Length: > 0 } kept)
        {
            foreach (string log in Directory.GetFiles($"{Folder}/logs"))
                File.Copy(log, Path.Combine(kept, Path.GetFileName(log)), overwrite: true);
        }
        Assert.Equal("", await StopAsync());
    }

    /// <returns>The script's remaining output, which names anything that it could not remove.</returns>
    private async Task<string> StopAsync()
    {
        await using var launcher = _launcher;
        _launcher = null;
        if (launcher is null)
            return "";
        launcher.Process.StandardInput.Close();
        await launcher.WaitForExitAsync(2 * Wait.Timeout);
        return string.Join('\n', await launcher.Lines.ReadAllAsync().ToListAsync());
    }
}
