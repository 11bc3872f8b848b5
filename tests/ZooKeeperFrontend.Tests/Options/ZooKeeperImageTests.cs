using System.Text.RegularExpressions;
using Coordination.Hosting.Options;
using Coordination.Storage.Segments;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>What <c>--replace-zookeeper</c> makes of the variables and folders of ZooKeeper's images.</summary>
public sealed class ZooKeeperImageTests
{
    private const string Replace = "--replace-zookeeper true";
    private const string Logins = "ZOO_ENABLE_AUTH=Yes|ZOO_SERVER_USERS=anna,Anna|ZOO_SERVER_PASSWORDS=one:1,two";

    [Theory]
    [InlineData(
        "ZOO_MY_ID=2|ZOO_SERVERS=server.1=a:2888:3888;2181\n server.2=0.0.0.0:2888:3888;2182|ZOO_CFG_EXTRA=maxCnxns=7 tickTime=500",
        "~/data", "~/datalog", "server.1=a:2888:3888;2181 server.2=0.0.0.0:2888:3888;2182", "tickTime=500 syncLimit=2 maxCnxns=7")]
    [InlineData(
        "ZOOKEEPER_SERVER_ID=2|ZOOKEEPER_CLIENT_PORT=2182|ZOOKEEPER_SERVERS=a:2888:3888;b:2888:3888:observer|ZOOKEEPER_SKIP_ACL=no"
        + "|ZOOKEEPER_SSL_KEYSTORE_TYPE=JKS|ZOOKEEPER_QUORUM_LISTEN_ON_ALL_IPS=true|ZOOKEEPER_WEIGHTS=3;1|ZOOKEEPER_SSL_OCPS=false",
        "~/var/lib/zookeeper/data", "~/var/lib/zookeeper/log", "server.1=a:2888:3888 server.2=b:2888:3888:observer",
        "tickTime=3000 syncLimit=5 skipACL=no ssl.keyStore.type=JKS quorumListenOnAllIPs=true weight.2=1 ssl.ocsp=false")]
    [InlineData(
        "ZOO_SERVER_ID=2|ZOO_PORT_NUMBER=2182|ZOO_SERVERS=a:2888:3888::7, 0.0.0.0:2888:3888::2|ZOO_ENABLE_ADMIN_SERVER=no"
        + "|ZOO_CFG_audit_enable=true",
        "~/bitnami/zookeeper/data", null, "server.7=a:2888:3888;2182 server.2=0.0.0.0:2888:3888;2182",
        "tickTime=2000 syncLimit=5 maxSessionTimeout=40000 admin.enableServer=false audit.enable=true")]
    public void Variables_become_the_lines_that_the_image_writes(
        string variables, string dataDir, string? dataLogDir, string servers, string lines)
    {
        using var container = new ZooKeeperContainer(variables);
        var sources = container.Read(Replace);
        var (file, options) = (sources.ZooCfg!.File, SiloOptionsReader.Read(sources.Configuration));
        Assert.Equal(("2", 2182, servers), (file.MyId, options.ClientEndPoint.Port, string.Join(' ', file.ServerLines)));
        Assert.Equal(container.Expand($"{dataDir} {dataLogDir}"), $"{file.DataDir} {file.DataLogDir}");
        Assert.Equal(Path.Join(file.DataDir, "coordination"), options.DataDir);
        Assert.All(lines.Split(' ').Select(static line => line.Split('=')), line => Assert.Equal(line[1], file[line[0]]));
        Assert.DoesNotContain(sources.Warnings, static line => line.Contains("no such option") || line.StartsWith("ignoring"));
    }

    [Theory]
    [InlineData("", "~/data", "60")]
    [InlineData("ZOO_MY_ID=1|ZOO_MAX_CLIENT_CNXNS=5", "~/bitnami/zookeeper/data", "5")]
    [InlineData("ZOO_MY_ID=1|ZOO_MAX_CLIENT_CNXNS=5|ALLOW_ANONYMOUS_LOGIN=yes", "~/var/lib/zookeeper/data", "60")]
    public void Folder_with_data_decides_the_image(string variables, string dataDir, string connections)
    {
        using var container = new ZooKeeperContainer(variables);
        container.WriteSnapshot(dataDir);
        var sources = container.Read(Replace);
        Assert.Equal(container.Expand(dataDir), sources.ZooCfg!.File.DataDir);
        Assert.Equal(connections, sources.Configuration["max-client-connections"]);
    }

    [Theory]
    [InlineData("ZOO_MY_ID=2", "~/data", "3")]
    [InlineData("ZOO_SERVER_ID=2", "~/bitnami/zookeeper/data", "3")]
    [InlineData("ZOOKEEPER_SERVER_ID=2", "~/var/lib/zookeeper/data", "2")]
    public void Only_Confluents_variable_overrides_myid(string variable, string dataDir, string id)
    {
        using var container = new ZooKeeperContainer(variable);
        container.Write($"{dataDir}/myid", "3\n");
        Assert.Equal(id, container.Read(Replace).ZooCfg!.File.MyId);
    }

    [Theory]
    [InlineData("")]
    [InlineData("--zoo-cfg ~/conf/zoo.cfg")]
    public void Mounted_file_overrides_the_variables_and_the_flags_complete_it(string arguments)
    {
        using var container = new ZooKeeperContainer(
            "ZOO_TICK_TIME=700|SERVER_JVMFLAGS=-Djute.maxbuffer=2000|JVMFLAGS=-Xmx1g -Djute.maxbuffer=3000 -Dzookeeper.maxCnxns=1 "
            + "-Dzookeeper.enforceQuota=true -Dzookeeper.reconfigEnabled=true -Djava.security.auth.login.config=~/jaas");
        container.Write("~/conf/zoo.cfg", "dataDir=~/other\nmaxCnxns=2\nauthProvider.1=org.apache.zookeeper.server.auth."
            + "SASLAuthenticationProvider");
        container.Write("~/jaas", """Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_anna="one"; };""");
        var sources = container.Read($"{Replace} {arguments}");
        var options = SiloOptionsReader.Read(sources.Configuration);
        Assert.Equal(
            (3, 3000, 2), (options[KnownOptions.TickTime].Seconds, options.JuteMaxBuffer, options[KnownOptions.MaxConnections]));
        Assert.Equal((true, false), (options[KnownOptions.EnforceQuota], options[KnownOptions.ReconfigEnabled]));
        Assert.Equal(["one"], options.SaslPasswords["anna"]);
        Assert.Equal(Path.Join(container.Expand("~/other"), "coordination"), options.DataDir);
        Assert.DoesNotContain(sources.Warnings, static line => !line.Contains("do not need"));
    }

    [Fact]
    public void Logins_and_TLS_of_Bitnami_apply()
    {
        using var container = new ZooKeeperContainer(
            $"{Logins}|ZOO_TLS_CLIENT_ENABLE=true|ZOO_TLS_CLIENT_KEYSTORE_FILE=~/key.jks|ZOO_TLS_CLIENT_TRUSTSTORE_FILE=~/trust.jks"
            + "|ZOO_TLS_CLIENT_KEYSTORE_PASSWORD_FILE=~/password");
        container.Write("~/key.jks");
        container.Write("~/trust.jks");
        container.Write("~/password", "secret\n");
        var options = container.ReadOptions(Replace);
        Assert.Equal(
            new Dictionary<string, string> { ["anna"] = "one:1", ["Anna"] = "two" },
            options.SaslPasswords.ToDictionary(static user => user.Key, static user => user.Single()));
        Assert.Equal((3181, "secret"), (options.SecureClientEndPoint.Port, options.Tls!.Password));
        Assert.Equal(container.Expand("~/trust.jks"), options.Tls.Trust);
    }

    [Theory]
    [InlineData("", "", "configuration is missing")]
    [InlineData("ZOO_MY_ID=1", "--database Host=127.0.0.1", "cannot be used together")]
    [InlineData("ZOO_MY_ID=1|ZOOKEEPER_CLIENT_PORT=2181", "", "(ZOO_MY_ID) and Confluent's image (ZOOKEEPER_CLIENT_PORT)")]
    [InlineData("", "--zoo-cfg ~/empty.cfg", "has no dataDir")]
    [InlineData(Logins + ",three", "", "as many ZOO_SERVER_PASSWORDS")]
    [InlineData(Logins + "\\n", "", "zoo_jaas.conf")]
    [InlineData(Logins + "|ZOO_SERVER_PASSWORDS_FILE=~/missing", "", "cannot read the file of ZOO_SERVER_PASSWORDS_FILE")]
    [InlineData(Logins, "--zoo-cfg ~/zoo.cfg", "ZOO_ENABLE_AUTH means logins")]
    [InlineData("ZOOKEEPER_SERVERS=a:1:2;b:1:2", "--zoo-cfg ~/zoo.cfg", "ZOOKEEPER_SERVERS means several servers")]
    [InlineData("ZOO_SERVERS=a:1:2,b:1:2|ZOO_ENABLE_QUORUM_AUTH=yes", "", "--silo-tls")]
    [InlineData("ZOO_TLS_CLIENT_ENABLE=true", "", "needs --tls-certificate")]
    [InlineData("ZOOKEEPER_CLIENT_PORT_UNIFICATION=true", "", "means TLS")]
    [InlineData("ZOOKEEPER_CLIENT_PORT=2181|KAFKA_OPTS=-Djava.security.auth.login.config=~/missing", "", "cannot read")]
    [InlineData("", "--zoo-cfg ~/scripts/zoo.cfg", "java.env sets java.security.auth.login.config")]
    public void Setting_that_cannot_apply_stops_the_start(string variables, string arguments, string error)
    {
        using var container = new ZooKeeperContainer(variables);
        container.Write("~/empty.cfg");
        container.Write("~/zoo.cfg", "dataDir=~/other");
        container.Write("~/scripts/zoo.cfg", "dataDir=~/other");
        container.Write("~/scripts/java.env", "SERVER_JVMFLAGS=\"-Djava.security.auth.login.config=$ZOOCFGDIR/jaas.conf\"");
        Assert.Contains(error, Assert.Throws<OptionException>(() => container.ReadOptions($"{Replace} {arguments}")).Message);
    }

    [Theory]
    [InlineData("~/bitnami/zookeeper/data/coordination", "")]
    [InlineData("~/own", "--data-dir ~/own")]
    public void Member_keeps_its_folder_and_its_logins_without_the_option(string folder, string arguments)
    {
        using var container = new ZooKeeperContainer(Logins);
        container.Write("~/bitnami/zookeeper/data/version-2/coordination-switch");
        container.Write($"{folder}/{LogFile.Name}");
        Assert.All((string[])[arguments, $"{Replace} {arguments}"], each =>
        {
            var options = container.ReadOptions(each);
            Assert.Equal(Path.GetFullPath(container.Expand(folder)), Path.GetFullPath(options.DataDir));
            Assert.Equal(2, options.SaslPasswords.Count);
        });
    }

    [Fact]
    public void Data_in_the_usual_folder_is_never_passed_over()
    {
        using var container = new ZooKeeperContainer("ZOOKEEPER_CLIENT_PORT=2181");
        container.Write($"~/data/{LogFile.Name}");
        Assert.Contains("Select one of them", Assert.Throws<OptionException>(() => container.Read(Replace)).Message);
        container.Write($"~/var/lib/zookeeper/data/coordination/{LogFile.Name}");
        Assert.Contains("both have the data", Assert.Throws<OptionException>(() => container.Read()).Message);
    }

    [Fact]
    public void Check_finds_a_missing_volume()
    {
        using var container = new ZooKeeperContainer("ZOO_MY_ID=1");
        Assert.Equal("dataDir", Assert.Single(ZooCfgCheck.Find(container.ReadConfiguration(), given: [])).Subject);
        container.WriteSnapshot("~/data");
        Assert.Equal("dataLogDir", Assert.Single(ZooCfgCheck.Find(container.ReadConfiguration(), given: [])).Subject);
        container.Write("~/datalog/version-2/log.1");
        Assert.Empty(ZooCfgCheck.Find(container.ReadConfiguration(), given: []));
    }

    [Fact]
    public void Random_values_are_translated_or_rejected_with_a_message()
    {
        string[] names =
        [
            "ZOO_SERVERS", "ZOO_CFG_EXTRA", "ZOO_CFG_", "ZOO_MY_ID", "ZOO_SERVER_ID", "ZOO_ENABLE_AUTH", "ZOO_SERVER_USERS",
            "ZOO_SERVER_PASSWORDS", "ZOO_PORT_NUMBER", "ZOOKEEPER_SERVERS", "ZOOKEEPER_SERVER_ID", "ZOOKEEPER_TICK_TIME",
            "JVMFLAGS",
        ];
        string[] parts =
            ["server.", "=", "1", "yes", ":", "::", ";", ",", " ", "\n", "\\", "\"", "-D", "zookeeper.", "dataDir", "#"];
        using var container = new ZooKeeperContainer();
        int translated = 0;
        for (int seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            Array.ForEach(names, name => container.Variables.Remove(name));
            foreach (string name in random.GetItems(names, 3))
                container.Variables[name] = string.Concat(random.GetItems(parts, random.Next(1, 7)));
            var failure = Record.Exception(() => container.ReadOptions(Replace));
            Assert.True(failure is null or OptionException, $"seed {seed}: {failure}");
            translated += failure is null ? 1 : 0;
        }
        Assert.InRange(translated, 50, 450);
    }

    [Fact]
    public void Reference_names_only_variables_that_are_read()
    {
        string page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "migrate", "moving.md"));
        string[] listed = [.. Regex.Matches(page, @"`(ZOO(?:KEEPER)?_\w+[A-Z])`").Select(static match => match.Groups[1].Value)];
        Assert.NotEmpty(listed);
        using var container = new ZooKeeperContainer(string.Join('|', listed.Select(static name => $"{name}=1")));
        Assert.Empty(listed.Except(container.Read("--data-dir ~/own").Container.ZooKeeperVariables));
    }
}
