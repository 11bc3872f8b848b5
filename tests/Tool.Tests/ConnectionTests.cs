namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class ConnectionTests(Servers servers)
{
    [Theory]
    [InlineData(ServerKind.Silo)]
    [InlineData(ServerKind.ZooKeeper)]
    public async Task Sasl_user_passes_the_acl(ServerKind server)
    {
        var created = await ToolRun.RunAsync(servers[server], "create", "/of-ann", "hers", "--acl", "sasl:ann:cdrwa");
        Assert.Equal(0, created.ExitCode);
        Assert.Equal(5, (await ToolRun.RunAsync(servers[server], "get", "/of-ann")).ExitCode);
        Assert.Equal(5, (await ToolRun.RunAsync(servers[server], "get", "/of-ann", "--sasl", "ann:a guess")).ExitCode);
        Assert.Equal("hers", (await ToolRun.RunAsync(servers[server], "get", "/of-ann", "--sasl", "ann:the secret")).Text);
    }

    [Theory]
    [InlineData(0, "get /of-owner --servers $OWN")]
    [InlineData(0, "get /of-owner --servers $OTHER --digest owner:secret")]
    [InlineData(5, "get /of-owner --servers $OTHER")]
    [InlineData(5, "get /of-owner --servers $OWN,$OTHER")]
    [InlineData(0, "cp /of-owner/open /of-owner/own --to $OWN")]
    [InlineData(5, "cp /of-owner/open /of-owner/other --to $OTHER")]
    public async Task Digest_of_the_environment_reaches_only_the_listed_hosts(int exitCode, string command)
    {
        // Both names lead to the same silo, so the exit code shows whether it has received the login.
        string silo = servers[ServerKind.Silo];
        await ToolRun.RunAsync(silo, "create", "/of-owner", "--acl", "auth::cdrwa", "--digest", "owner:secret");
        await ToolRun.RunAsync(silo, "create", "/of-owner/open", "--acl", "world:anyone:cdrwa", "--digest", "owner:secret");

        var run = await ToolRun.RunShellAsync(silo, $"""
            export COORDINATION_DIGEST=owner:secret COORDINATION_DIGEST_HOSTS='silo1, 127.0.*.1'
            OWN={silo} OTHER={silo.Replace("127.0.0.1", "localhost")}
            coordination {command}
            """);

        DataTesting.Expect(exitCode, run);
    }

    [Theory]
    [InlineData("x509:CN=billing,OU=Shop,O=Example:cdrwa")]
    [InlineData(@"x509:CN=billing,O=Example\, Inc.:rw")]
    public async Task Acl_keeps_the_commas_of_a_subject(string entry)
    {
        string path = $"/subject-{Guid.NewGuid()}", silo = servers[ServerKind.Silo];
        DataTesting.Expect(0, await ToolRun.RunAsync(silo, "create", path, "--acl", $"{entry},x509:CN=other:r,world:anyone:r"));
        Assert.Equal($"{entry}\nx509:CN=other:r\nworld:anyone:r\n", (await ToolRun.RunAsync(silo, "acl", path)).Text);
    }

    [Theory]
    [InlineData("x509:CN=a,O=b,world:anyone:r")]
    [InlineData("x509:CN=a:r,CN=b:rw")]
    public async Task Subject_does_not_absorb_the_next_entry_of_a_mistyped_acl(string acl)
    {
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], "create", "/absorbed", "--acl", acl);
        DataTesting.Expect(2, run);
        Assert.Contains("is not an ACL entry", run.Error);
    }

    [Fact]
    public async Task Tls_connection_checks_the_server_and_presents_a_certificate()
    {
        var (certificate, key) = servers.TlsFiles;
        var created = await ToolRun.RunAsync(
            servers.Tls, "create", "/by-tls", "--acl", "world:anyone:r,auth::cdrwa",
            "--tls-ca", servers.AuthorityFile, "--tls-cert", certificate, "--tls-key", key);
        DataTesting.Expect(0, created);
        Assert.Equal("/by-tls\n", created.Text);
        var acl = await ToolRun.RunAsync(servers[ServerKind.Silo], "acl", "/by-tls");
        Assert.Equal("world:anyone:r\nx509:CN=localhost:cdrwa\n", acl.Text);
        var untrusted = await ToolRun.RunAsync(servers.Tls, "ls", "/", "--tls", "--timeout", "60");
        Assert.Equal(6, untrusted.ExitCode);
        Assert.StartsWith("coordination: the certificate of localhost is not trusted: ", untrusted.Error);
    }
}
