using System.Diagnostics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>nginx as a reverse proxy on a free loopback port.</summary>
public sealed class Nginx : IAsyncDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private ChildProcess? _process;

    private Nginx()
    {
    }

    public Uri Url { get; } = new($"http://127.0.0.1:{FreePort.Take()}");

    /// <param name="console">The server behind the proxy.</param>
    /// <param name="directives">Further directives of the location.</param>
    public static Task<Nginx> StartAsync(Uri console, string directives = "") =>
        StartAsync($"location / {{ proxy_pass http://{console.Authority}; {directives} }}");

    /// <param name="locations">The content of the server block.</param>
    public static Task<Nginx> StartAsync(string locations) => StartAsync(nginx => nginx.Configure(locations));

    /// <summary>Accepts TLS at the port of <see cref="Url"/>, and passes the requests to some local ports in turn.</summary>
    public static Task<Nginx> StartWithTlsAsync(IEnumerable<int> ports) => StartAsync(nginx =>
    {
        using var authority = new TestAuthority("authority");
        using var certificate = authority.Sign("CN=localhost");
        using var key = (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey() ?? certificate.GetRSAPrivateKey()!;
        string file = nginx._folder.Combine("proxy.pem");
        File.WriteAllText(file, $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}");
        string silos = string.Concat(ports.Select(static port => $"server 127.0.0.1:{port}; "));
        string configuration = nginx.Configure($$"""
            ssl_certificate {{file}}; ssl_certificate_key {{file}};
            location / { proxy_pass http://silos; proxy_set_header X-Forwarded-Proto $scheme; }
            """);
        return configuration.Replace($"listen {nginx.Url.Authority}", $"listen {nginx.Url.Authority} ssl")
            .Replace("http {", $"http {{ upstream silos {{ {silos}}}");
    });

    /// <summary>Starts with the configuration of the Compose files. A group of servers stands in for Docker's DNS.</summary>
    /// <param name="servers">The content of the upstream block.</param>
    public static Task<Nginx> StartComposeProxyAsync(string servers) => StartAsync(nginx =>
        File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docker", "console", "nginx.conf"))
            .Replace("/tmp/", "").Replace("daemon off;", "daemon off; user root root; master_process off;")
            .Replace("listen 8080", $"listen {nginx.Url.Authority}").Replace("$silos:8080", "$silos")
            .Replace("resolver 127.0.0.11", "# resolver").Replace("http {", $"http {{ upstream silos-inner {{ {servers} }}"));

    private static async Task<Nginx> StartAsync(Func<Nginx, string> configure)
    {
        var nginx = new Nginx();
        try
        {
            var process = nginx._process = nginx.Launch(configure(nginx));
            // nginx writes the file after it has opened its port.
            await Wait.UntilAsync(() => File.Exists(nginx._folder.Combine("nginx.pid")) || process.HasExited, () => process.Output);
            Assert.False(process.HasExited, process.Output);
            return nginx;
        }
        catch
        {
            await nginx.DisposeAsync();
            throw;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await (_process?.DisposeAsync() ?? ValueTask.CompletedTask);
        _folder.Dispose();
    }

    // Before 1.29.7, the default version is 1.0.
    private string Configure(string locations) => $$"""
        user root root; daemon off; master_process off; pid nginx.pid; events {}
        http {
          access_log off; client_body_temp_path t; proxy_temp_path t;
          fastcgi_temp_path t; scgi_temp_path t; uwsgi_temp_path t;
          server {
            listen {{Url.Authority}};
            proxy_http_version 1.1;
            {{locations}}
          }
        }
        """;

    private ChildProcess Launch(string configuration)
    {
        File.WriteAllText(_folder.Combine("nginx.conf"), configuration);
        return new ChildProcess(new ProcessStartInfo("nginx", ["-p", _folder.Path, "-e", "stderr", "-c", "nginx.conf"]), "nginx");
    }
}
