using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.Playwright;

namespace Coordination.WebConsole.Tests.Support;

/// <summary>The chromium on the PATH, without a window.</summary>
public sealed class Chromium(IPlaywright playwright, IBrowser browser) : IAsyncDisposable
{
    public static async Task<Chromium> StartAsync()
    {
        // The variant without a user interface needs less CPU time.
        string program = Find("chromium-headless-shell") ?? Find("chromium")
            ?? throw new MissingProgramException("chromium", "chromium-headless-shell");
        SetDefaultExpectTimeout((float)Wait.Timeout.TotalMilliseconds);
        var playwright = await Playwright.CreateAsync();
        var browser = await playwright.Chromium.LaunchAsync(new()
        {
            ExecutablePath = program,
            Args =
            [
                "--disable-gpu", "--disable-quic", "--disable-background-networking", "--disable-component-update",
                "--no-proxy-server",
            ],
        });
        return new Chromium(playwright, browser);
    }

    public async Task<Tab> OpenAsync(Uri url, X509Certificate2? certificate = null)
    {
        var context = await browser.NewContextAsync(new()
        {
            BaseURL = url.ToString(),
            ViewportSize = new() { Width = 1200, Height = 700 },
            // The browser does not know the authority of a test.
            IgnoreHTTPSErrors = url.Scheme == Uri.UriSchemeHttps,
            ClientCertificates = certificate is null ? null : [Convert(url, certificate)],
        });
        context.SetDefaultTimeout((float)Wait.Timeout.TotalMilliseconds);
        return new Tab(await context.NewPageAsync());
    }

    public async ValueTask DisposeAsync()
    {
        await browser.DisposeAsync();
        playwright.Dispose();
    }

    private static ClientCertificate Convert(Uri url, X509Certificate2 certificate)
    {
        using var key = (AsymmetricAlgorithm?)certificate.GetECDsaPrivateKey() ?? certificate.GetRSAPrivateKey()!;
        return new ClientCertificate
        {
            Origin = url.GetLeftPart(UriPartial.Authority),
            Cert = Encoding.ASCII.GetBytes(certificate.ExportCertificatePem()),
            Key = Encoding.ASCII.GetBytes(key.ExportPkcs8PrivateKeyPem()),
        };
    }

    private static string? Find(string program) => (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
        .Select(folder => Path.Combine(folder, program)).FirstOrDefault(File.Exists);
}
