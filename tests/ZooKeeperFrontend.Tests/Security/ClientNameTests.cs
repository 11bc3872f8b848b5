namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The name that a client sends in an auth request.</summary>
[Trait("Length", "long")]
public sealed class ClientNameTests
{
    [SiloFact(Timeout = 180_000)]
    public async Task Name_is_one_line_of_text_and_no_identity()
    {
        using var directory = new TemporaryDirectory();
        string audit = directory.Combine("audit.log");
        string[] arguments = ["--audit-enable", "true", "--audit-file", audit, "--enforce-auth-enabled", "true"];
        await using var silo =
            await SiloProcess.StartAsync(new SiloOptions { Arguments = [.. arguments, "--enforce-auth-schemes", "digest"] });
        await using (var anonymous = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint))
        {
            Assert.Equal(ErrorCode.Ok, (await anonymous.AuthenticateAsync("ip", "name=digest:admin")).Error);
            Assert.Equal(ErrorCode.SessionClosedRequireSaslAuth, (await anonymous.GetDataAsync("/")).Error);
        }
        await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
        await client.AuthenticateAsync("ip", "name=10.0.0.1");
        await client.AuthenticateAsync("digest", "bob:secret");
        await client.CreateAsync("/private", null, acl: [new(Permissions.All, "ip", "10.0.0.1")]);
        Assert.Equal(ErrorCode.NoAuth, (await client.GetDataAsync("/private")).Error);
        Assert.Equal(["127.0.0.1", "bob"], (await client.WhoAmIAsync()).Value.Select(static info => info.User));
        Assert.Equal(" name=10.0.0.1", await ReadEndOfLineAsync());

        await client.AuthenticateAsync("ip", $"name=a\nb{new string('x', 100_000)}");
        // The data of other requests of this scheme is no name.
        await client.AuthenticateAsync("ip", "127.0.0.1");
        Assert.Equal($" name=a\ufffdb{new string('x', 195)}", await ReadEndOfLineAsync());
        await client.AuthenticateAsync("ip", "name=");
        Assert.Equal("", await ReadEndOfLineAsync());

        Assert.Equal(0, await silo.TerminateAsync(Wait.Timeout));
        Assert.Contains("\tuser=127.0.0.1,bob\tip=127.0.0.1\toperation=create\t", await File.ReadAllTextAsync(audit));

        async Task<string> ReadEndOfLineAsync() => (await FourLetterWord.AskAsync(silo.ClientEndPoint, "cons", Wait.Timeout))
            .Split('\n').Single(line => line.Contains($"sid=0x{client.SessionId:x},")).Split(')')[1];
    }
}
