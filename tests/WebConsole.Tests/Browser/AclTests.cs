using System.Text.RegularExpressions;
using static Coordination.WebConsole.Tests.Support.ConsoleUnderTest;

namespace Coordination.WebConsole.Tests.Browser;

[Collection(SharedServers.Name)]
[Trait("Length", "long")]
public sealed class AclTests(SharedServers servers)
{
    private const string LockOut = "You lock yourself out";

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Acl_is_reviewed_saved_with_its_version_and_audited(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/tree{root}");
        await tab.FollowAsync("Edit ACL");
        foreach (string permission in (string[])["write", "create", "delete", "admin"])
        {
            await tab.Field($"{permission} for entry 1").UncheckAsync();
            await tab.Field($"{permission} for entry 2").CheckAsync();
        }
        await tab.PressAsync("Review");
        await Expect(tab.Alert).ToHaveTextAsync("Choose a scheme for entry 2.");
        await tab.Field("Scheme of entry 2").SelectOptionAsync("auth");
        await tab.PressAsync("Review");
        await Expect(tab["del, ins"])
            .ToHaveTextAsync(["everyone: all permissions", "everyone: read", "you: write, create, delete, admin"]);
        await Expect(tab[".risks"]).ToHaveCountAsync(0);

        Acl other = new(Permissions.Read, new Identity("sasl", "worker"));
        await console.Client.SetAclAsync(root, [Acl.Open, other]);
        await tab.PressAsync("Save");
        await Expect(tab.Alert).ToContainTextAsync("Nothing was changed");
        await tab.ShowsAsync("Another client has changed this ACL since you opened the editor.");
        Assert.Equal([Acl.Open, other], (await console.Client.GetAclAsync(root)).Entries);

        await console.Client.SetDataAsync(root, "new data is no conflict");
        await tab.Field("Save anyway").CheckAsync();
        await tab.PressAsync("Save");
        await tab.ShowsAsync("The ACL was saved.");
        Assert.Equal(
            [Acl.ReadOnly, new Acl(Permissions.All & ~Permissions.Read, DigestOf("editor"))],
            (await console.Client.GetAclAsync(root)).Entries);
        string line = $"user=editor\tip=127.0.0.1\toperation=setAcl\tznode={root}\tresult=success";
        await Wait.UntilAsync(() => console.Output.Contains(line), () => console.Output);

        await tab.FollowAsync("Edit ACL");
        await tab.PressAsync("Review");
        await Expect(tab.Alert).ToContainTextAsync("has this ACL already");
        using var second = console.Api("second");
        Assert.Contains("needs the permission admin", (await second.GetAsync($"/acl{root}")).Expect(403).Text);
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task User_must_accept_the_warning_to_lock_themselves_out(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string root = await console.CreateRootAsync();
        await console.Client.CreateAsync($"{root}/a", "", OnlyFor(DigestOf("editor")));
        await using var tab = await servers.OpenAsync(console, "editor");
        await tab.GoAsync($"/acl{root}/a");
        await tab.Field("Id of entry 1").FillAsync(DigestOf("second").Id);
        await tab.PressAsync("Review");
        await tab.ShowsAsync(LockOut);
        await tab.ShowsAsync("You lose these permissions for this znode: read, write, create, delete.");
        await tab.PressAsync("Back");
        await Expect(tab.Field("Id of entry 1")).ToHaveValueAsync(DigestOf("second").Id);
        await tab.PressAsync("Review");
        await tab.Field("Save anyway").CheckAsync();
        await tab.PressAsync("Save");
        await Expect(tab["h1"]).ToHaveTextAsync(root);
        Assert.Equal(DigestOf("second"), Assert.Single((await console.Client.GetAclAsync($"{root}/a")).Entries).Identity);

        // With only the permission admin, the error page leads to the editor.
        await console.Client.SetAclAsync($"{root}/a", [new Acl(Permissions.Admin, DigestOf("editor"))]);
        Assert.Equal(403, await tab.GoAsync($"/tree{root}/a"));
        await tab.FollowAsync("Edit ACL");
        await Expect(tab.Field("admin for entry 1")).ToBeCheckedAsync();
    }

    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Warning_appears_exactly_if_the_server_then_rejects_the_user(ServerKind kind)
    {
        var console = await servers.GetAsync(kind);
        string otherPassword = $"editor:{DigestOf("second").Id.Split(':')[1]}";
        (string User, string Scheme, string Id, bool IsOut)[] cases =
        [
            ("editor", "world", "", false), ("editor", "auth", "", false), ("editor", "digest", DigestOf("editor").Id, false),
            ("editor", "digest", otherPassword, true), ("editor", "sasl", "editor", true),
            ("editor", "ip", "127.0.0.1", false), ("editor", "ip", "127.9.9.9/8", false), ("editor", "ip", "127.0.0.2/31", true),
            ("worker", "sasl", "worker", false), ("worker", "sasl", "other", true), ("super", "sasl", "other", false),
        ];
        // Apache ZooKeeper has this scheme only with TLS.
        if (kind == ServerKind.Silo)
            cases = [.. cases, ("editor", "x509", "CN=editor", true)];
        foreach (var (user, scheme, id, isOut) in cases)
        {
            string root = await console.CreateRootAsync();
            using var api = new ApiClient(console.Url, user, user == "worker" ? "worker-password" : null);
            (string, string)[] fields = [("scheme0", scheme), ("id0", id), ("permissions0", "admin"), ("permissions0", "read")];
            string review = (await api.SendAsync("POST", $"/acl{root}", ApiClient.Form(fields))).Expect(200).Text;
            Assert.True(review.Contains(LockOut) == isOut, $"warning for {user} with {scheme}:{id}");
            fields = [.. fields, ("confirm", Regex.Match(review, "name=\"confirm\" value=\"(\\w+)\"").Groups[1].Value)];
            if (isOut)
                (await api.SendAsync("POST", $"/acl{root}", ApiClient.Form(fields))).Expect(409);
            (await api.SendAsync("POST", $"/acl{root}", ApiClient.Form([.. fields, ("accept", "true")]))).Expect(303);
            (await api.GetAsync($"znodes{root}")).Expect(isOut ? 403 : 200);
        }
    }

    [Theory]
    [InlineData("digest", "ann:secret", "read", "not the password itself")]
    [InlineData("ip", "10.1", "read", "10.1 is not an address")]
    [InlineData("ip", "10.0.0.0/33", "read", "10.0.0.0/33 is not an address")]
    [InlineData("x509", "ann", "read", "ann is not the subject of a certificate")]
    [InlineData("world", "ann", "read", "The scheme world takes no id.")]
    [InlineData("sasl", " ", "read", "needs an id")]
    [InlineData("sasl", "ann", "7", "7 is not a permission.")]
    [InlineData("sasl", "ann", null, "at least one entry")]
    public async Task Invalid_entry_is_explained_and_stays_in_the_form(string scheme, string id, string? permission, string message)
    {
        var console = await servers.GetAsync();
        using var api = console.Api("editor");
        var form = permission is null
            ? ApiClient.Form(("scheme0", scheme), ("id0", id))
            : ApiClient.Form(("scheme0", scheme), ("id0", id), ("permissions0", permission));
        string page = (await api.SendAsync("POST", $"/acl{await console.CreateRootAsync()}", form)).Expect(400).Text;
        Assert.Contains(message, Regex.Replace(page, "<[^>]*>", ""));
        Assert.Contains($"value=\"{id}\"", page);
    }
}
