using System.Diagnostics;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using Coordination.Hosting;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Coordination.Deployment.Tests.Packages;

/// <summary>The health check of the image, and the settings in the Compose files and manifests.</summary>
public sealed class ContainerTests
{
    [LinuxFact]
    public async Task Health_check_ignores_a_proxy_and_fails_without_a_silo()
    {
        Assert.Contains("""CMD ["sh", "/healthcheck.sh"]""", Read("Dockerfile"), StringComparison.Ordinal);
        int port = FreePort.Take();
        await using (await TestSilo.StartAsync(new TestSiloOptions { Arguments = ["--http-port", $"{port}"] }))
        {
            await CheckHealthAsync(port, ("http_proxy", $"http://127.0.0.1:{FreePort.Take()}"));
            await CheckHealthAsync(port, ("COORDINATION_HTTP_ADDRESS", "::"));
            using var folder = new TemporaryDirectory();
            File.WriteAllText(folder.Combine("http"), $"127.0.0.1:{port}\n");
            await CheckHealthAsync(FreePort.Take(), ("SILO_HEALTH_FILE", folder.Combine("http")));
        }
        await Assert.ThrowsAsync<InvalidOperationException>(() => CheckHealthAsync(port));
    }

    [LinuxFact]
    public async Task Health_check_waits_for_Orleans_unless_it_asks_whether_the_silo_serves()
    {
        using var folder = new TemporaryDirectory();
        int port = FreePort.Take();
        string[] arguments =
        [
            "--data-dir", folder.Path, "--client-port", $"{FreePort.Take()}", "--http-port", $"{port}",
            "--gateway-port", $"{FreePort.Take()}",
        ];
        var options = SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration);
        var orleans = new SlowStart();
        var setup = new SiloSetup(options) { ConfigureOrleans = services => services.AddHostedService(_ => orleans) };
        var starting = RunningSilo.StartAsync(setup, SiloMode.Select, CancellationToken.None);
        await Wait.UntilAsync(() => orleans.HasBegun);

        await Assert.ThrowsAsync<InvalidOperationException>(() => CheckHealthAsync(port));
        await CheckHealthAsync(port, argument: "--or-draining", []);

        orleans.Done.SetResult();
        await using var silo = await starting;
        await CheckHealthAsync(port);
    }

    [LinuxFact]
    public async Task Health_check_uses_TLS_and_the_address_of_the_silo()
    {
        using var folder = new TemporaryDirectory();
        using var authority = new TestAuthority("authority");
        string keys = folder.Combine("server.p12");
        await File.WriteAllBytesAsync(keys, authority.Sign("CN=silo.example.org").Export(X509ContentType.Pkcs12));
        int port = FreePort.Take();
        await using var silo = await TestSilo.StartAsync(new TestSiloOptions
        {
            Arguments = ["--http-port", $"{port}", "--http-address", "127.0.0.2", "--http-tls", "true", "--tls-key-store", keys],
        });
        var address = ("COORDINATION_HTTP_ADDRESS", "127.0.0.2");
        await CheckHealthAsync(port, address, ("COORDINATION_HTTP_TLS", "true"));
        await CheckHealthAsync(port, address);
    }

    [Theory]
    [InlineData("docker-compose.yml")]
    [InlineData("docker-compose.ensemble.yml")]
    [InlineData("deploy/kubernetes/cluster.yaml")]
    [InlineData("deploy/kubernetes/ensemble.yaml")]
    [InlineData("deploy/kubernetes/one-silo.yaml")]
    public void File_advertises_no_address(string file) =>
        Assert.DoesNotContain("ADVERTISED_CLIENT_ADDRESS", Read(file), StringComparison.Ordinal);

    [Theory]
    [InlineData("deploy/kubernetes/cluster.yaml")]
    [InlineData("deploy/kubernetes/ensemble.yaml")]
    public void Rolling_update_gives_Orleans_time_to_start(string file)
    {
        Assert.Contains("\n  minReadySeconds: 10\n", Read(file), StringComparison.Ordinal);
        Assert.Contains(" sleep 10\n", Read(file), StringComparison.Ordinal);
    }

    [Fact]
    public void Files_name_the_version_of_the_product()
    {
        string version = Regex.Match(Read("Directory.Build.props"), "<Version>(.+)</Version>").Groups[1].Value;
        string[] files =
        [
            "Dockerfile", "docker-compose.yml", "docker-compose.ensemble.yml", "docs/operate/deployment.md",
            "docs/migrate/moving.md", "docs/operate/kubernetes.md", "docs/start/install.md", "deploy/helm/coordination/Chart.yaml",
            .. Directory.GetFiles(Path.Combine(RepositoryRoot.Path, "deploy", "kubernetes"), "*.yaml"),
        ];
        var tag = new Regex(
            @"(?m)(?:image: coordination:|image\.(?:version|tag)=|[ /]coordination[:-](?=\d+\.\d)|^(?:appV|v)ersion: )([\d.]+)");
        foreach (string file in files)
            Assert.Equal($"{file} {version}", $"{file} {string.Join(' ', Versions(file).Distinct())}");

        IEnumerable<string> Versions(string file) => tag.Matches(Read(file)).Select(static match => match.Groups[1].Value);
    }

    [Fact]
    public void Compose_passes_the_password_only_as_a_whole_value()
    {
        var names = Read("docker-compose.yml").Split('\n').Where(static line => line.Contains("${COORDINATION_PASSWORD"))
            .Select(static line => line.Split(": ${COORDINATION_PASSWORD")[0].Trim());
        Assert.Equal(["COORDINATION_PASSWORD"], names);
    }

    private static string Read(string file) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, file));

    private static Task CheckHealthAsync(int port, params (string Name, string Value)[] variables) =>
        CheckHealthAsync(port, argument: "", variables);

    private static async Task CheckHealthAsync(int port, string argument, (string Name, string Value)[] variables)
    {
        // The image has BusyBox's shell and wget.
        string script = $"{RepositoryRoot.Path}/docker/healthcheck.sh";
        var start = new ProcessStartInfo("busybox", ["sh", "-c", """wget() { busybox wget "$@"; }; . "$0" """, script, argument]);
        start.Environment["COORDINATION_HTTP_PORT"] = $"{port}";
        foreach (var (name, value) in variables)
            start.Environment[name] = value;
        await ClientProgram.RunAsync(start, "busybox", Wait.Timeout);
    }

    private sealed class SlowStart : IHostedService
    {
        private volatile bool _hasBegun;

        public bool HasBegun => _hasBegun;

        public TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task StartAsync(CancellationToken cancellationToken)
        {
            _hasBegun = true;
            return Done.Task.WaitAsync(cancellationToken);
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
