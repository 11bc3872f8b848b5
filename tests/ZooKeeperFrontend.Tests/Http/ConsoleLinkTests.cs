using Coordination.Hosting.Http.ConsoleHosting;
using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>The limits of the links that log in to the console.</summary>
public sealed class ConsoleLinkTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public void Link_ends_after_ten_minutes()
    {
        var links = Create();
        string early = TokenOf(links), late = TokenOf(links);
        _time.Advance(TimeSpan.FromMinutes(10));
        Assert.NotNull(links.Redeem(early));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Null(links.Redeem(late));
    }

    [Fact]
    public void Silo_keeps_the_last_hundred_links_and_logins()
    {
        var links = Create();
        string[] tokens = [.. Enumerable.Range(0, 101).Select(_ => TokenOf(links))];
        Assert.Equal(tokens[1..], tokens.Where(token => links.Redeem(token) is not null));
        Assert.NotNull(links.Redeem(TokenOf(links)));
        Assert.Equal(100, links.ListLogins().Count);
    }

    [Theory]
    [InlineData("::1", true, "http://[::1]:8080/")]
    [InlineData("0.0.0.0", true, "http://127.0.0.1:8080/")]
    [InlineData("0.0.0.0", false, "http://silo1.example:8080/")]
    public void Link_names_an_address_that_its_caller_reaches(string address, bool isForThisMachine, string expected)
    {
        var links = Create("--http-address", address, "--advertised-client-address", "silo1.example:2181");
        Assert.StartsWith($"{expected}login/link?token=", links.Create([], isForThisMachine));
    }

    private static string TokenOf(ConsoleLinks links) => links.Create([], isForThisMachine: true).Split("token=")[1];

    private ConsoleLinks Create(params string[] arguments) =>
        new(SiloOptionsReader.Read(OptionSources.Read(arguments, new Dictionary<string, string>(), []).Configuration), _time);
}
