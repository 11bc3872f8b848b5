using Coordination.Inspection.Diagnosing;
using Coordination.Inspection.Servers;

namespace Coordination.ZooKeeperFrontend.Tests.Diagnosing;

/// <summary>What <c>coordination status</c> reads from servers.</summary>
public sealed class ParserTests
{
    [Theory]
    [InlineData("server.1=zk1:2888:3888:participant;0.0.0.0:2181\nversion=0", "zk1:2181")]
    [InlineData("server.1=zk1:2888:3888;2182", "zk1:2182")]
    [InlineData("server.1=zk1:2888:3888:observer;public:2182;0.0.0.0:2281", "public:2182")]
    [InlineData("server.1=zk1:2888:3888|other:2889:3889:participant;[::]:2181", "zk1:2181")]
    [InlineData("server.1=[fd00::1]:2888:3888:participant;2181", "fd00::1:2181")]
    [InlineData("server.1=zk1:2888:3888:participant", "zk1:")]
    [InlineData("server.1=0.0.0.0:2888:3888:participant;0.0.0.0:2181", "asked:2181")]
    [InlineData("server.1=zk1:2888:3888;99999\nserver.2=zk2\ngroup.1=1:2:3", "")]
    public void Config_gives_the_addresses_for_clients(string config, string expected) =>
        Assert.Equal(expected, string.Concat(ListedServers(config)));

    [Fact]
    public void Parsers_accept_or_reject_damaged_text_without_an_exception()
    {
        var damaged = Finding.Warning(Causes.Damaged, "text", "", "action");
        string report = new SiloReport([damaged], [new ListedServer(1, "a:1")]).ToJson();
        Assert.Equal("action", SiloReport.Parse(report)!.Findings[0].Action);
        var random = new Random(34);
        for (int round = 0; round < 2000; round++)
        {
            var servers = ListedServers(Damage("server.1=[::1]:2888:3888:participant;zk:2181"));
            Assert.All(servers, static server => Assert.Matches(@"^\S+:([1-9]\d{0,4})?$", server));
            Assert.All(SiloReport.Parse(Damage(report))?.Findings ?? [], static finding => Assert.NotNull(finding.Text));
        }

        string Damage(string text)
        {
            string[] pieces = ["", ":", ";", "[", "]", "\"", "null", "0", "99999999999", "\n", "\0", "ä", "}"];
            int at = random.Next(text.Length);
            return text[..at] + pieces[random.Next(pieces.Length)] + text[Math.Min(text.Length, at + random.Next(8))..];
        }
    }

    private static IEnumerable<string> ListedServers(string config) =>
        ConfigServers.Parse(config, "asked").Select(static server => $"{server.Host}:{server.Port}");
}
