namespace Coordination.Client.Tests.Operations;

public sealed class ConnectionTargetTests
{
    [Theory]
    [InlineData("a", "a:2181", "")]
    [InlineData("a:1,b:2/", "a:1 b:2", "")]
    [InlineData(" a:1 , b /x/y", "a:1 b:2181", "/x/y")]
    [InlineData("[::1]:5,::1,[::1]", "[::1]:5 [::1]:2181 [::1]:2181", "")]
    public void Connection_string_contains_servers_and_chroot(string text, string servers, string chroot)
    {
        var target = ConnectionTarget.Parse(text);
        Assert.Equal(servers, string.Join(' ', target.Servers));
        Assert.Equal(chroot, target.Chroot);
    }

    [Theory]
    [InlineData("")]
    [InlineData("/x")]
    [InlineData("a:b")]
    [InlineData("a:0")]
    [InlineData("a:65536")]
    [InlineData(":2181")]
    [InlineData("a/x/")]
    [InlineData("a/x//y")]
    public void Invalid_connection_string_is_rejected(string text) =>
        Assert.Throws<FormatException>(() => ConnectionTarget.Parse(text));

    [Theory]
    [InlineData("a:2181/shop,b:2181/shop")]
    [InlineData("a/shop, b/shop")]
    [InlineData("a:2181/shop;b:2181/shop")]
    [InlineData("a:2181/shop b:2181")]
    [InlineData("a:2181/shop,b:2181")]
    [InlineData("[::1]:2181/shop,[::2]:2181/shop")]
    public void Root_with_further_servers_is_rejected(string text) =>
        Assert.Contains("further servers", Assert.Throws<FormatException>(() => ConnectionTarget.Parse(text)).Message);

    [Theory]
    [InlineData("/red,green")]
    [InlineData("/ou=shop,dc=example/locks")]
    public void Root_may_contain_a_comma(string root) => Assert.Equal(root, ConnectionTarget.Parse($"a,b{root}").Chroot);

    [Fact]
    public void Host_names_ignore_case() => Assert.Single(ConnectionTarget.Parse("ZK1:2181,zk1").Servers.Distinct());
}
