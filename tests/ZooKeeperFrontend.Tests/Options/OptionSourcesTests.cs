using System.Text;
using System.Text.RegularExpressions;
using Coordination.Hosting.Options;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>The sources of options: command line, environment and settings file.</summary>
public sealed partial class OptionSourcesTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(""" "tick-time": 345 """)]
    [InlineData(""" "tickTime": 345 """)]
    [InlineData(""" "TickTime": "345" """)]
    [InlineData(""" "tick_time": " 345 " """)]
    [InlineData(""" "zookeeper.tickTime": 345 """)]
    [InlineData(""" "Coordination": { "TickTime": 345 } """)]
    [InlineData(""" "coordination": { "tick-time": "345" } """)]
    [InlineData(""" "Coordination:TickTime": 345 """)]
    [InlineData(""" "Coordination": { "ConnectionString": "127.0.0.1:2181", "SessionTimeoutSeconds": 4, "TickTime": 345 } """)]
    public void Settings_file_accepts_common_forms_of_a_name(string setting) =>
        Assert.Equal(TimeSpan.FromMilliseconds(345), Options(setting)[KnownOptions.TickTime]);

    [Theory]
    [InlineData("COORDINATION_TICK_TIME")]
    [InlineData("COORDINATION_TICKTIME")]
    [InlineData("Coordination__TickTime")]
    [InlineData("coordination_tick_time")]
    public void Environment_accepts_common_forms_of_a_name(string name) =>
        Assert.Equal(TimeSpan.FromMilliseconds(345), Options("", variables: (name, "345\r"))[KnownOptions.TickTime]);

    [Theory]
    [InlineData("--tickTime=345")]
    [InlineData("--TickTime", "345")]
    [InlineData("--tick_time", "345")]
    [InlineData("--zookeeper.tickTime", "345")]
    public void Command_line_accepts_common_forms_of_a_name(params string[] arguments) =>
        Assert.Equal(TimeSpan.FromMilliseconds(345), Options("", arguments)[KnownOptions.TickTime]);

    [Theory]
    [InlineData("appsettings.Production.json")]
    [InlineData("appsettings.Staging.json", "DOTNET_ENVIRONMENT")]
    [InlineData("appsettings.Staging.json", "ASPNETCORE_ENVIRONMENT")]
    public async Task Settings_file_of_the_environment_overrides_the_general_one(string name, string? variable = null)
    {
        await File.WriteAllTextAsync(_folder.Combine(name), """{ "tickTime": 345 }""");
        var variables = variable is null ? [] : new (string, string)[] { (variable, "Staging") };
        Assert.Equal(
            TimeSpan.FromMilliseconds(345),
            Options(""" "tick-time": 100 """, variables: variables)[KnownOptions.TickTime]);
    }

    [Theory]
    [InlineData("true", true)]
    [InlineData("\"True\"", true)]
    [InlineData("\"yes\"", true)]
    [InlineData("\"on\"", true)]
    [InlineData("1", true)]
    [InlineData("false", false)]
    [InlineData("\"no\"", false)]
    [InlineData("0", false)]
    [InlineData("null", false)]
    public void Flag_accepts_common_forms(string value, bool expected) =>
        Assert.Equal(expected, Options($""" "SkipACL": {value} """)[KnownOptions.SkipAcl]);

    [Theory]
    [InlineData("\"srvr,mntr\"")]
    [InlineData("\"srvr, mntr\"")]
    [InlineData("""["srvr", "mntr"]""")]
    public void List_can_be_an_array_or_comma_separated(string value) =>
        Assert.Equal(["mntr", "srvr"], Options($""" "4lw.commands.whitelist": {value} """)[KnownOptions.FourLetterWords].Order());

    [Fact]
    public void List_can_be_an_array_in_the_environment() => Assert.Equal(
        ["mntr", "srvr"],
        Options("", variables: [("Coordination__FourLetterWords__0", "srvr"), ("Coordination__FourLetterWords__1", "mntr")])
            [KnownOptions.FourLetterWords].Order());

    [Fact]
    public void Empty_value_of_each_option_is_rejected()
    {
        Assert.All(KnownOptions.All.Except([KnownOptions.FourLetterWords]), option =>
        {
            ExpectEmpty(() => Read("", [$"{option}", ""]));
            ExpectEmpty(() => Read("", [$"{option}= "]));
            ExpectEmpty(() => Read($"\"{option.Name}\": \"\""));
        });

        static void ExpectEmpty(Action read) => Assert.Contains("is empty", Assert.Throws<OptionException>(read).Message);
    }

    [Theory]
    [InlineData("COORDINATION_DATABASE")]
    [InlineData("COORDINATION_DATA_DIR")]
    [InlineData("COORDINATION_ENSEMBLE")]
    [InlineData("COORDINATION_SASL_USERS_FILE")]
    [InlineData("COORDINATION_SESSION_REQUIRE_CLIENT_SASL_AUTH")]
    [InlineData("COORDINATION_TLS_TRUST")]
    public void Empty_variable_for_the_mode_the_data_or_a_login_is_rejected(string name) =>
        Assert.Contains($"{name} is empty", Assert.Throws<OptionException>(() => Read("", variables: (name, ""))).Message);

    [Fact]
    public void Other_empty_variable_is_unset()
    {
        var options = Options(
            """ "tick-time": 345 """, variables: [("COORDINATION_TICK_TIME", ""), ("COORDINATION_NO_FOUNDING", "")]);

        Assert.Equal(TimeSpan.FromMilliseconds(345), options[KnownOptions.TickTime]);
        Assert.Null(KnownOptions.NoFounding.Text(options.Values));
    }

    [Theory]
    [InlineData("3600", false)]
    [InlineData("59999", false)]
    [InlineData("60000", true)]
    [InlineData("3s", true)]
    public void Short_backup_interval_needs_a_unit(string text, bool isValid) =>
        Assert.Equal(isValid, Record.Exception(() => Options("", ["--backup-interval", text])) is not OptionException);

    [Fact]
    public void Misspelt_protective_line_of_a_zoo_cfg_is_rejected()
    {
        string file = _folder.Combine("zoo.cfg");
        File.WriteAllText(file, "clientPort=2181\ntickTim=5\nsuperUser.1=ops\n");
        Assert.NotEmpty(Read("", ["--zoo-cfg", file]).Warnings);

        File.AppendAllText(file, "sessionRequiresClientSASLAuth=true\n");

        var failure = Assert.Throws<OptionException>(() => Read("", ["--zoo-cfg", file]));
        Assert.Contains("resembles --session-require-client-sasl-auth", failure.Message);
    }

    [Theory]
    [InlineData("sessionRequireClientSASLAuth=ture", "neither true nor false")]
    [InlineData("enforce.auth.enabled=true # on", "neither true nor false")]
    [InlineData("sever.1=127.0.0.1:2888:3888", "resembles server.ID")]
    public void Slip_that_would_open_or_split_the_service_is_rejected(string line, string message)
    {
        string file = _folder.Combine("zoo.cfg");
        File.WriteAllText(file, $"clientPort=2181\n{line}\n");
        Assert.Contains(message, Assert.Throws<OptionException>(() => Read("", ["--zoo-cfg", file])).Message);
    }

    [Theory]
    [InlineData("--client-address")]
    [InlineData("--secure-client-address")]
    public void Addresses_of_clients_are_hidden_from_other_machines(string option)
    {
        Assert.Contains("cons", Options("", [option, "127.0.0.2"])[KnownOptions.FourLetterWords]);
        Assert.Equal(
            ["diag", "isro", "mntr", "ruok", "srvr"], Options("", [option, "0.0.0.0"])[KnownOptions.FourLetterWords].Order());
    }

    [Fact]
    public void Empty_list_of_words_disables_all_words()
    {
        Assert.Empty(Options(""" "four-letter-words": "" """)[KnownOptions.FourLetterWords]);
        Assert.Empty(Options(""" "four-letter-words": [] """)[KnownOptions.FourLetterWords]);
        Assert.Empty(Options("", variables: ("COORDINATION_FOUR_LETTER_WORDS", ""))[KnownOptions.FourLetterWords]);
        Assert.Empty(Options("", ["--four-letter-words="])[KnownOptions.FourLetterWords]);
    }

    [Theory]
    [InlineData("unknown option clientPrt; did you mean client-port?", """ "clientPrt": 5 """)]
    [InlineData("unknown option RequireSasl.", """ "RequireSasl": true """)]
    [InlineData("unknown option initLimit.", """ "initLimit": 10 """)]
    [InlineData("unknown option Coordination:http-prot; did you mean http-port?", """ "Coordination": { "http-prot": 0 } """)]
    [InlineData("unknown option Coordination:Limits.", """ "Coordination": { "Limits": { "TickTime": 5 } } """)]
    [InlineData("tickTime must be a single value", """ "tickTime": [1, 2] """)]
    [InlineData("tick-time and tickTime are the same option, but have different values", """ "tickTime": 300, "tick-time": 400 """)]
    public void Setting_without_effect_is_rejected(string expected, string setting)
    {
        string message = Assert.Throws<OptionException>(() => Options(setting)).Message;
        Assert.StartsWith($"{_folder.Combine("appsettings.json")}: {expected}", message);
    }

    [Fact]
    public void Section_of_the_client_is_ignored_beside_options()
    {
        const string Client = """ "client": { "Sasl": { "User": "billing" }, "DefaultAcl": ["sasl:billing:cdrwa"] } """;
        Assert.Equal("300", Read($$""" "Coordination": { {{Client}}, "TickTime": 300 } """).Configuration["tick-time"]);
        Assert.Throws<OptionException>(() => Read($$""" "Coordination": { {{Client}}, "TickTim": 300 } """));
        Assert.Throws<OptionException>(() => Read(""" "Coordination": { "Client": 2181 } """));
    }

    [Fact]
    public void Settings_of_other_components_are_ignored()
    {
        var sources = Read(
            """
            "$schema": "https://json.schemastore.org/appsettings.json", "// note": "for both programs", "AllowedHosts": "*", "urls": "",
            "Logging": { "LogLevel": { "Default": "Debug" } }, "Serilog": { "MinimumLevel": "Debug" }, "ConnectionStrings": { "a": "b" }
            """,
            variables: ("Logging__LogLevel__Orleans", "Error"));
        Assert.Equal("Debug", sources.Configuration["Logging:LogLevel:Default"]);
        Assert.Equal("Error", sources.Configuration["Logging:LogLevel:Orleans"]);
        Assert.Empty(sources.Warnings);
    }

    [Theory]
    [InlineData("COORDINATION")]
    [InlineData("COORDINATION_CLIENT")]
    [InlineData("COORDINATION_HTTP")]
    [InlineData("COORDINATION_SILO")]
    [InlineData("COORDINATION_GATEWAY")]
    [InlineData("COORDINATION_SECURE_CLIENT")]
    public void Variables_of_a_Kubernetes_service_are_ignored(string service)
    {
        (string, string)[] variables =
        [
            ($"{service}_SERVICE_HOST", "10.0.0.11"), ($"{service}_SERVICE_PORT", "2181"), ($"{service}_SERVICE_PORT_CLIENT", "2181"),
            ($"{service}_PORT", "tcp://10.0.0.11:2181"), ($"{service}_PORT_2181_TCP", "tcp://10.0.0.11:2181"),
            ($"{service}_PORT_2181_TCP_PROTO", "tcp"), ($"{service}_PORT_2181_TCP_PORT", "2181"),
            ($"{service}_PORT_2181_TCP_ADDR", "10.0.0.11"),
        ];
        var sources = Read("", variables: variables);
        Assert.Empty(sources.Warnings);
        Assert.All(KnownOptions.All, option => Assert.Null(option.Text(sources.Configuration)));
    }

    [Fact]
    public void Variable_similar_to_an_option_is_rejected()
    {
        Assert.Empty(Read("", variables: ("COORDINATION_TESTS", "all")).Warnings);
        var failure = Assert.Throws<OptionException>(() => Read("", variables: ("COORDINATION_SKIP_ACLS", "true")));
        Assert.StartsWith("unknown option COORDINATION_SKIP_ACLS; did you mean COORDINATION_SKIP_ACL?", failure.Message);
    }

    [Theory]
    [InlineData("COORDINATION_SERVERS")]
    [InlineData("COORDINATION_LISTEN")]
    [InlineData("COORDINATION_CONSOLE_PORT")]
    [InlineData("COORDINATION_PASSWORD")]
    [InlineData("COORDINATION_DIGEST")]
    [InlineData("COORDINATION_SASL")]
    [InlineData("COORDINATION_TIMEOUT")]
    [InlineData("COORDINATION_FENCING_TOKEN")]
    [InlineData("COORDINATION_CLIENT_TLS")]
    [InlineData("COORDINATION_CLIENT_TLS_CA")]
    [InlineData("COORDINATION_CLIENT_TLS_CERT")]
    [InlineData("COORDINATION_CLIENT_TLS_KEY")]
    public void Variable_of_the_tool_causes_no_warning(string name) => Assert.Empty(Read("", variables: [(name, "1")]).Warnings);

    [Fact]
    public void ZooKeeper_names_in_the_documentation_are_accepted()
    {
        string page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "options.md"));
        var rows = ZooKeeperNameShape().Matches(page);
        Assert.True(rows.Count > 40);
        Assert.All(rows, static row => Assert.Equal(row.Groups["option"].Value, OptionNames.Find(row.Groups["name"].Value)));
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    [InlineData("utf-16BE")]
    public async Task Settings_file_can_have_BOM_and_Windows_line_endings(string encoding)
    {
        await File.WriteAllTextAsync(
            _folder.Combine("appsettings.json"), "{\r\n  \"cluster\": \"münchen\"\r\n}\r\n", Encoding.GetEncoding(encoding));
        Assert.Equal("münchen", OptionSources.Read([], new Dictionary<string, string>(), [_folder.Path]).Configuration["cluster"]);
    }

    [Fact]
    public async Task Value_that_is_not_UTF8_is_rejected_with_its_line()
    {
        await File.WriteAllTextAsync(
            _folder.Combine("appsettings.json"), "{\n  \"data-dir\": \"/srv/münchen\"\n}", Encoding.Latin1);
        var failure = Assert.Throws<OptionException>(() => OptionSources.Read([], new Dictionary<string, string>(), [_folder.Path]));
        Assert.Equal(
            $"{_folder.Combine("appsettings.json")}: data-dir has a character that is not UTF-8: save the file as UTF-8 (line 2)", failure.Message);
    }

    [GeneratedRegex(@"^\| `--(?<option>[a-z0-9-]+)` \|[^|]*\|[^|]*\| ?(?<name>[a-zA-Z0-9._]+) ?\|", RegexOptions.Multiline)]
    private static partial Regex ZooKeeperNameShape();

    private Coordination.Hosting.Options.SiloOptions Options(
        string settings, string[]? arguments = null, params (string Name, string Value)[] variables) =>
        SiloOptionsReader.Read(Read(settings, arguments, variables).Configuration);

    private OptionSources Read(string settings, string[]? arguments = null, params (string Name, string Value)[] variables)
    {
        File.WriteAllText(_folder.Combine("appsettings.json"), $"{{ {settings} }}");
        return OptionSources.Read(
            arguments ?? [], variables.ToDictionary(static variable => variable.Name, static variable => variable.Value), [_folder.Path]);
    }
}
