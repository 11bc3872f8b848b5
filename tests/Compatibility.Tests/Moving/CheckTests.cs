using Coordination.Compatibility.Tests.Moving.Models;
using Coordination.Migration.Checking;
using Coordination.Migration.Files;
using Coordination.Protocol;
using Permissions = Coordination.Protocol.Permissions;

namespace Coordination.Compatibility.Tests.Moving;

/// <summary>What <c>migrate check</c> finds in settings and ACLs.</summary>
public sealed class CheckTests
{
    [Fact]
    public void Properties_are_parsed_as_by_Java()
    {
        var properties = PropertiesFile.Parse(
            "# comment\n ! comment\r\na=1\r\n b : two words \nc  3\nd\\ e=\\u0041\\tb\nf=1,\\\n   2\ng=x\\\\\nh\na=2\n");
        Assert.Equal(
            new() { ["a"] = "2", ["b"] = "two words", ["c"] = "3", ["d e"] = "A\tb", ["f"] = "1,2", ["g"] = "x\\", ["h"] = "" }, properties);
    }

    [Theory]
    [InlineData("authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", "pass it to --sasl-users-file")]
    [InlineData("authProvider.sasl=com.example.Provider", "com.example.Provider cannot be used")]
    [InlineData("jaasLoginRenew=3600000", null)]
    [InlineData("ssl.keyStore.location=a.jks\nssl.keyStore.password=secret", null)]
    [InlineData("ssl.keyStore.location=a.bcfks", "cannot read a BCFKS store")]
    [InlineData("ssl.trustStore.location=a\nssl.trustStore.type=BCFKS", "cannot read a BCFKS store")]
    [InlineData("ssl.trustStore.location=a.pem", null)]
    [InlineData("sslQuorum=true", "migrate follow with --zoo-cfg")]
    [InlineData("localSessionsEnabled=true", "they expire")]
    [InlineData("ssl.crl=true", "not supported")]
    [InlineData("zookeeper.ssl.crl=true", "ZooKeeper ignores this line")]
    [InlineData("reconfigEnabled=true", "silos reject reconfig")]
    [InlineData("server.1=a:1:2\nserver.2=b:1:2", "2 servers")]
    [InlineData("snapCount=10\ninitLimit=5\nsyncLimit=2\nmaxClientCnxns=3\ndataDir=/x\nautopurge.purgeInterval=1\nserver.1=a:1:2", null)]
    [InlineData("someSetting=1", "no such option")]
    [InlineData("snapcount=1", "no such option")]
    [InlineData("quorum.auth.enableSASL=true", "no such option")]
    [InlineData("ssl.quorum.keystore.location=a.jks", "no such option")]
    [InlineData("group.1=1:2:3", "no groups or weights")]
    [InlineData("weight.1=3", "no groups or weights")]
    [InlineData("multiAddress.enabled=true", "only the first address")]
    [InlineData("observerMasterPort=2191", "do not open this port")]
    [InlineData("leaderServes=no", "always serves clients")]
    [InlineData("db.autocreate=false", "--no-founding")]
    [InlineData("datadir.autocreate=false", null)]
    [InlineData("admin.commandURL=/zk", "only at /commands")]
    [InlineData("admin.snapshot.enabled=true", "coordination backup")]
    [InlineData("leaderServes=yes\nforceSync=yes\ndb.autocreate=true\nadmin.commandURL=/commands\nportUnification=false", null)]
    public void Unsupported_setting_is_found(string text, string? problem)
    {
        string[] options = ["dataDir", "enforceQuota", "maxClientCnxns", "syncLimit", "tickTime"];
        var settings = PropertiesFile.Parse($"{text}\ntickTime=2000\nenforceQuota=true");
        var findings = new SettingsCheck(settings, options.Contains).Find();
        if (problem is null)
            Assert.Empty(findings);
        else
            Assert.Contains(problem, Assert.Single(findings).Problem);
    }

    [Theory]
    [InlineData("sasl", "kafka/host@REALM", "Kerberos")]
    [InlineData("sasl", "anna", null)]
    [InlineData("digest", "a:lK75jTNcA+U9vtVEw5vB51mj/w4=", null)]
    [InlineData("digest", "a:x", null)]
    [InlineData("digest", "a:lK75jTNcA+U9vtVEw5vB51mj/w4lK75jTNcA+U9vtVE=", "--digest-algorithm")]
    [InlineData("ensemble", "a", "the scheme ensemble")]
    public void Acl_without_a_matching_client_is_found(string scheme, string id, string? problem)
    {
        var check = new AclCheck();
        Acl[] acls = [Acl.ReadOnly, new Acl(Permissions.All, new Identity(scheme, id))];
        check.Add("/a", acls);
        check.Add("/b", acls);
        if (problem is null)
        {
            Assert.Empty(check.Find());
            return;
        }
        var finding = Assert.Single(check.Find());
        Assert.Equal("ACL of /a and 1 more", finding.Subject);
        Assert.Contains(problem, finding.Problem);
    }

    [Theory]
    [InlineData("parent /a", "/a admin", "/a/b anyone")]
    [InlineData("parent /a", "/a admin", "/a-b anyone", "/a/b app")]
    [InlineData("parent /a and 1 more", "/a admin", "/a/b admin", "/a/b/c app")]
    [InlineData(null, "/ admin", "/a app", "/a/b app", "/ab anyone")]
    [InlineData(null, "/a anyone", "/a/b app")]
    public void Parent_that_a_writer_below_may_not_read_is_found(string? subject, params string[] znodes)
    {
        var check = new AclCheck();
        foreach (string[] znode in znodes.Select(static znode => znode.Split(' ')))
            check.Add(znode[0], [znode[1] == "anyone" ? Acl.Open : new Acl(Permissions.All, new Identity("sasl", znode[1]))]);
        Assert.Equal(subject, check.Find().SingleOrDefault()?.Subject);
        Assert.All(check.Find(), static finding => Assert.Contains("--exists-checks-acl false", finding.Problem));
    }

    [Fact]
    public void Data_folder_is_checked_for_closed_parents_of_open_znodes()
    {
        using var files = new ServerFiles();
        var server = new ModelServer();
        server.Create("/tenants", acl: "10.0.0.1");
        server.Create("/tenants/app");
        files.WriteSnapshot(server);
        files.WriteLog(server.Transactions);
        Assert.Equal("parent /tenants", Assert.Single(DataCheck.Find(ServerFolder.Open(files.Path, null), default)).Subject);
    }

    [Fact]
    public void Data_folder_is_checked_for_quotas_and_large_znodes()
    {
        using var files = new ServerFiles();
        var server = new ModelServer();
        server.Create("/a", new string('x', 2_000_000));
        server.Create("/zookeeper/quota/a");
        server.Create("/zookeeper/quota/a/zookeeper_limits", "count=-1,bytes=-1=;byteHardLimit=-1;countHardLimit=5");
        files.WriteSnapshot(server);
        files.WriteLog(server.Transactions);
        var findings = DataCheck.Find(ServerFolder.Open(files.Path, null), default);
        Assert.Equal(["quota of /a", "/a"], findings.Select(static finding => finding.Subject));
    }
}
