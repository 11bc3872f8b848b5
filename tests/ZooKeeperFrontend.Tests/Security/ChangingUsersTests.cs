using System.Net;
using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The client port, the console and the HTTP API of a running silo follow its users file.</summary>
[Trait("Length", "long")]
public sealed class ChangingUsersTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseCookies = false, AllowAutoRedirect = false })
    {
        BaseAddress = new Uri($"http://127.0.0.1:{FreePort.Take()}"),
    };

    private string UsersFile => _folder.Combine("users");

    public void Dispose()
    {
        _http.Dispose();
        _folder.Dispose();
    }

    [SiloFact(Timeout = 300_000)]
    public async Task All_logins_accept_both_passwords_until_the_old_one_is_removed()
    {
        await using var silo = await StartAsync();
        string oldCookie = await LogInAsync("old");
        await ExpectLoginAsync(silo, "new", isAccepted: false);

        await File.AppendAllTextAsync(UsersFile, "anna:new\n");
        await silo.ExpectOutputAsync("with two passwords: 1");
        await ExpectLoginAsync(silo, "old", isAccepted: true);
        await ExpectLoginAsync(silo, "new", isAccepted: true);
        string newCookie = await LogInAsync("new");
        Assert.True(await IsAcceptedAsync("Cookie", oldCookie));
        Assert.True(await IsAcceptedAsync("Cookie", newCookie));

        await File.WriteAllTextAsync(UsersFile, "anna:new\n");
        await silo.ExpectOutputAsync("with two passwords: 0");
        await ExpectLoginAsync(silo, "old", isAccepted: false);
        await ExpectLoginAsync(silo, "new", isAccepted: true);
        Assert.False(await IsAcceptedAsync("Cookie", oldCookie));
        Assert.True(await IsAcceptedAsync("Cookie", newCookie));
        // The silo computes a digest with its nonce in the place of a missing password.
        Assert.False(await IsSaslAcceptedAsync(silo, static nonce => nonce));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Event_stream_of_a_removed_password_sends_no_further_value()
    {
        await using var silo = await StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        client.KeepAlive(TimeSpan.FromSeconds(1));
        Assert.True((await client.CreateAsync("/key", [])).IsOk);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/events/key");
        request.Headers.Authorization = new("Basic", Convert.ToBase64String("anna:old"u8));
        using var response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var events = new StreamReader(await response.EnsureSuccessStatusCode().Content.ReadAsStreamAsync());
        Assert.True((await client.SetDataAsync("/key", "first"u8.ToArray())).IsOk);
        while (!(await events.ReadLineAsync())!.Contains("first"))
        {
            // The stream begins with other events.
        }

        await File.WriteAllTextAsync(UsersFile, "anna:new\n");
        await silo.ExpectOutputAsync("Reloaded the users file");
        Assert.True((await client.SetDataAsync("/key", "rotated"u8.ToArray())).IsOk);
        Assert.DoesNotContain("rotated", await Wait.ForAsync(events.ReadToEndAsync()));
    }

    [SiloFact(Timeout = 300_000)]
    public async Task Missing_file_keeps_the_users_and_degrades_the_silo()
    {
        await using var silo = await StartAsync();
        File.Delete(UsersFile);
        await Wait.UntilAsync(
            async () => (await _http.GetStringAsync("/healthz/ready")).Contains("degraded: reading of the users file"));
        await ExpectLoginAsync(silo, "old", isAccepted: true);
        Assert.Single(Regex.Matches(silo.Output, "keeping the previous users: Could not find file"));

        await File.WriteAllTextAsync(UsersFile, "anna:new\n");
        await silo.ExpectOutputAsync("Reloaded the users file");
        await ExpectLoginAsync(silo, "new", isAccepted: true);
        Assert.DoesNotContain("users file", await _http.GetStringAsync("/healthz/ready"));
    }

    private static async Task<bool> IsSaslAcceptedAsync(SiloProcess silo, Func<string, string> passwordFor)
    {
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        string challenge = Encoding.ASCII.GetString((await client.SaslAsync([])).Value!);
        string nonce = Regex.Match(challenge, "nonce=\"([^\"]+)\"").Groups[1].Value;
        var login = new DigestMd5Client("anna", passwordFor(nonce), "x");
        var proof = await client.SaslAsync(Encoding.UTF8.GetBytes(login.Token(nonce)));
        if (proof.IsOk)
            Assert.Equal($"rspauth={login.ResponseAuth(nonce)}", Encoding.ASCII.GetString(proof.Value!));
        return proof.IsOk;
    }

    private async Task<SiloProcess> StartAsync()
    {
        await File.WriteAllTextAsync(UsersFile, "anna:old\n");
        return await SiloProcess.StartAsync(new SiloOptions
        {
            NeedsNewProcess = true,
            Arguments =
            [
                "--sasl-users-file", UsersFile, "--http-port", $"{_http.BaseAddress!.Port}", "--gateway-port", "0",
                "--console-anonymous-read", "false",
            ],
        });
    }

    private async Task ExpectLoginAsync(SiloProcess silo, string password, bool isAccepted)
    {
        Assert.Equal(isAccepted, await IsSaslAcceptedAsync(silo, _ => password));
        string basic = Convert.ToBase64String(Encoding.UTF8.GetBytes($"anna:{password}"));
        Assert.Equal(isAccepted, await IsAcceptedAsync("Authorization", $"Basic {basic}"));
    }

    private async Task<bool> IsAcceptedAsync(string header, string value)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/znodes/zookeeper") { Headers = { { header, value } } };
        using var response = await _http.SendAsync(request);
        Assert.Contains(response.StatusCode, (HttpStatusCode[])[HttpStatusCode.OK, HttpStatusCode.Unauthorized]);
        return response.IsSuccessStatusCode;
    }

    private async Task<string> LogInAsync(string password)
    {
        using var form = new FormUrlEncodedContent([new("name", "anna"), new("password", password)]);
        using var response = await _http.PostAsync("/login", form);
        return response.Headers.GetValues("Set-Cookie").Single().Split(';')[0];
    }
}
