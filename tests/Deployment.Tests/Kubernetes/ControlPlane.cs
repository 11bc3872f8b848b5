using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;

namespace Coordination.Deployment.Tests.Kubernetes;

/// <summary>A real API server with its controllers on loopback, and the image for its pods.</summary>
public sealed class ControlPlane : IAsyncLifetime
{
    private readonly TemporaryDirectory _folder = new();
    private readonly List<RunningProgram> _programs = [];
    private readonly Lazy<Task> _start;
    private HttpClient? _api;

    public ControlPlane() => _start = new Lazy<Task>(() => Task.WhenAll(Image.BuildAsync(), StartProgramsAsync()));

    public TestImage Image { get; } = new();

    /// <summary>Not a part of the fixture's start, where a missing program would be no skip.</summary>
    public Task StartAsync() => _start.Value;

    /// <summary>Creates the start info of a program in the repository's root, which knows only this API server.</summary>
    public ProcessStartInfo StartInfo(string program, params IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = RepositoryRoot.Path };
        string? path = start.Environment["PATH"];
        start.Environment.Clear();
        start.Environment["PATH"] = path;
        start.Environment["HOME"] = _folder.Path;
        start.Environment["KUBECONFIG"] = _folder.Combine("config");
        return start;
    }

    /// <returns>Null if the object does not exist, or another one has its name.</returns>
    public async Task<JsonNode?> SendAsync(HttpMethod method, string path, JsonNode? body = null)
    {
        using var request = new HttpRequestMessage(method, $"/api/v1/{path}");
        string type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        request.Content = body is null ? null : new StringContent(body.ToJsonString(), Encoding.UTF8, type);
        using var response = await _api!.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        if (response.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.Conflict)
            return null;
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {text}");
        return JsonNode.Parse(text);
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _api?.Dispose();
        foreach (var program in Enumerable.Reverse(_programs))
            await program.DisposeAsync();
        Image.Dispose();
        _folder.Dispose();
    }

    private async Task StartProgramsAsync()
    {
        var (etcd, peer, port) = ($"http://127.0.0.1:{FreePort.Take()}", $"http://127.0.0.1:{FreePort.Take()}", FreePort.Take());
        string token = RandomNumberGenerator.GetHexString(32);
        using var authority = new TestAuthority("API server");
        using var certificate = authority.Sign("CN=localhost");
        Write("authority.pem", authority.Pem);
        Write("server.pem", certificate.ExportCertificatePem());
        Write("server.key", certificate.GetECDsaPrivateKey()!.ExportECPrivateKeyPem());
        Write("tokens.csv", $"{token},admin,1,system:masters\n");
        Write("config", $$$"""
            apiVersion: v1
            kind: Config
            current-context: test
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:{{{port}}}", certificate-authority: authority.pem}}]
            users: [{name: test, user: {token: "{{{token}}}"}}]
            contexts: [{name: test, context: {cluster: test, user: test}}]
            """);
        Launch($"etcd --data-dir etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer} "
            + $"--initial-advertise-peer-urls {peer} --initial-cluster default={peer}");
        Launch($"kube-apiserver --etcd-servers {etcd} --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port {port} "
            + "--endpoint-reconciler-type none --tls-cert-file server.pem --tls-private-key-file server.key "
            + "--token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/24 --service-account-key-file server.key "
            + $"--service-account-signing-key-file server.key --service-account-issuer https://127.0.0.1:{port}");
        string expected = certificate.Thumbprint;
        _api = new HttpClient(new HttpClientHandler
        {
            UseProxy = false,
            ServerCertificateCustomValidationCallback = (_, presented, _, _) => presented?.Thumbprint == expected,
        });
        _api.BaseAddress = new Uri($"https://127.0.0.1:{port}");
        _api.DefaultRequestHeaders.Authorization = new("Bearer", token);
        await Wait.UntilAsync(IsReadyAsync, () => string.Concat(_programs.Select(static program => program.Output)));
        Launch("kube-controller-manager --kubeconfig config --secure-port 0 --leader-elect=false --flex-volume-plugin-dir flex "
            + "--controllers statefulset,job,serviceaccount,disruption,garbagecollector,pvc-protection");
    }

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var response = await _api!.GetAsync("/readyz");
            return response.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }

    private void Write(string name, string text) => File.WriteAllText(_folder.Combine(name), text);

    private void Launch(string line)
    {
        string[] words = line.Split(' ');
        var start = StartInfo(words[0], words[1..]);
        start.WorkingDirectory = _folder.Path;
        _programs.Add(new RunningProgram(start));
    }
}
