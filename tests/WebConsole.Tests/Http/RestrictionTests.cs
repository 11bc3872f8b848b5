namespace Coordination.WebConsole.Tests.Http;

[Collection(SharedServers.Name)]
public sealed class RestrictionTests(SharedServers servers)
{
    private const string Page = "/restrictions";

    [Fact]
    public async Task Only_the_superuser_restricts_and_lifts()
    {
        var console = await servers.GetAsync();
        (string, string)[] limit = [("client", " x509:CN=<b> "), ("rate", "50"), ("for", "10m")];
        foreach (var (user, status) in ((string?, int)[])[(null, 401), ("viewer", 403), ("editor", 403)])
        {
            using var api = console.Api(user);
            (await api.GetAsync(Page)).Expect(status);
            (await api.SendAsync("POST", Page, ApiClient.Form(limit))).Expect(status);
        }
        using var super = console.Api("super");
        (await super.SendAsync("POST", Page, ApiClient.Form(limit), "Origin: http://other.example")).Expect(403);
        (await super.SendAsync("POST", Page, ApiClient.Form(("client", "alice"), ("rate", "50"), ("for", "10m")))).Expect(400);

        (await super.SendAsync("POST", Page, ApiClient.Form(limit))).Expect(303);

        string shown = (await super.GetAsync(Page)).Expect(200).Text;
        Assert.Contains("50 requests/s on each silo", shown);
        Assert.DoesNotContain("<b>", shown);
        (await super.SendAsync("POST", Page, ApiClient.Form(("lift", "x509:CN=<b>")))).Expect(303);
        Assert.Contains("No client is limited or blocked", (await super.GetAsync(Page)).Text);
        await console.Server.ExpectOutputAsync("operation=limitClient\tclient=x509:CN=<b>\trate=50\tseconds=600\tresult=success");
    }
}
