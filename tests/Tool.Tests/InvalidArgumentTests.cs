using System.Security.Cryptography;
using System.Text.RegularExpressions;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed partial class InvalidArgumentTests
{
    private const string Empty = " is empty. Give it a value, or remove it";
    private const string Units = " A number is in seconds, or has a unit: 90s, 10m, 1h30m or '2 hours'.";

    // No server listens here, and no invalid argument may get as far as a connection.
    private readonly string _servers = $"127.0.0.1:{FreePort.Take()}";

    [Theory]
    [InlineData("ls / --servers 127.0.0.1:99999", "--servers needs host:port, not '127.0.0.1:99999'")]
    [InlineData("ls / --servers 127.0.0.1:0", "--servers needs host:port, not '127.0.0.1:0'")]
    [InlineData("ls / --servers :2181", "--servers needs host:port, not ':2181'")]
    [InlineData("ls / --servers 'a host:2181'", "--servers needs host:port, not 'a host:2181'")]
    [InlineData("ls / --servers ''", "--servers" + Empty)]
    [InlineData("status --servers ,", "--servers needs host:port,host:port/root")]
    [InlineData("ls / --servers /a//b", "the root '/a//b' in --servers is not a path: it has an empty name between two slashes")]
    [InlineData("quota --servers /a/../b", "the root '/a/../b' in --servers is not a path: ZooKeeper has no names '.' and '..'")]
    [InlineData("ls / --servers '/a/ /'", "the root '/a/ ' in --servers is not a path: it ends with a space")]
    [InlineData("ls / --digest ann", "--digest needs USER:PASSWORD")]
    [InlineData("ls / --sasl :secret", "--sasl needs USER:PASSWORD")]
    [InlineData("ls / --timeout 1e-9", "--timeout needs a number of seconds from 0.001 to 86400, not '1e-9'." + Units)]
    [InlineData("ls / --timeout soon", "--timeout needs a number of seconds from 0.001 to 86400, not 'soon'." + Units)]
    [InlineData("ls / --tls-ca ''", "--tls-ca" + Empty)]
    [InlineData("ls / --tls-key key.pem", "--tls-key needs --tls-cert")]
    [InlineData("ls ''", "The path is empty; / is the root.")]
    [InlineData("ls $'/a\\x01'", @"'/a\x01' is not a path: it has a control character.")]
    [InlineData("quota a//b --count 1", "'a//b' is not a path: it has an empty name between two slashes.")]
    [InlineData("quota / --count 1", "ZooKeeper has no quota for the root; give the PATH of a subtree.")]
    [InlineData("quota /a --count many", "--count needs a number from -1, not 'many'.")]
    [InlineData("quota /a --delete=perhaps", "Unrecognized command or argument 'perhaps'.")]
    [InlineData("rm //", "The root cannot be deleted; delete its children one by one.")]
    [InlineData("lock a//b -- true", "'a//b' is not a path: it has an empty name between two slashes.")]
    [InlineData("lock / -- true", "The root cannot be a lock; give the PATH of another znode.")]
    [InlineData("lock /a --wait long -- true", "--wait needs a number from 0 to 2592000 or 'forever', not 'long'." + Units)]
    [InlineData("ls / --jute-max-buffer 4MB", "--jute-max-buffer needs a number of bytes from 1024, not '4MB'")]
    [InlineData("txn 'rm /a -h'", "in 'rm /a -h': Unrecognized command or argument '-h'.")]
    [InlineData("set /a x --version new", "--version needs a number from -2147483648, not 'new'.")]
    [InlineData("set /a x --version 99999999999", "--version needs a number from -2147483648, not '99999999999'.")]
    [InlineData("set /a --file ''", "--file" + Empty)]
    [InlineData("set /a --verison", "there is no option '--verison'; if it is data, put -- before it")]
    [InlineData("create /a --ttl 1e300", "--ttl needs a number from 0.001 to 1099511627, not '1e300'." + Units)]
    [InlineData("create /a --ttl NaN", "--ttl needs a number from 0.001 to 1099511627, not 'NaN'." + Units)]
    [InlineData("create /a --container --ttl 5", "--container excludes --sequential and --ttl.")]
    [InlineData("txn 'sett /a b'", "in 'sett /a b': an operation is create, set, rm or check")]
    [InlineData("txn 'rm /a' 'set /a'", "in 'set /a': DATA or --file FILE is missing")]
    [InlineData("txn 'check /a --version x'", "in 'check /a --version x': --version needs a number from -2147483648, not 'x'.")]
    [InlineData("txn </dev/null", "give at least one OPERATION, such as 'set PATH DATA'")]
    [InlineData("edit /a", "edit needs a terminal; use set --file")]
    [InlineData("tree / --depth deep", "--depth needs a number from 0, not 'deep'.")]
    [InlineData("status --max-lag -1", "--max-lag needs a number from 0, not '-1'.")]
    [InlineData("sessions --admin-port 99999", "--admin-port needs a number from 1 to 65535, not '99999'.")]
    [InlineData(
        "restore file --data-dir new --log old --until 01/02/2026",
        "--until needs a zxid, such as 0x100000002, or a time, such as 2026-01-31T12:00:00Z, not '01/02/2026'")]
    [InlineData("restore file --data-dir new --log old --log Password=x", "--log needs data folders, or one connection string")]
    [InlineData("restore file --database Host=127.0.0.1 --allow-founding", "--allow-founding needs --data-dir")]
    [InlineData("restore file --data-dir new --before 0x5", "--before needs --log, or a folder of backups")]
    [InlineData("restore file --data-dir new --before 0x5 --until 0x4", "--until and --before exclude each other")]
    [InlineData("restore file --data-dir new --above 10m", "--above needs a zxid, such as 0x100000002 or 4294967298, not '10m'")]
    [InlineData(
        "restore file --data-dir new --above 0x7fffffff00000000",
        "--above 0x7fffffff00000000 is too high: too few zxids are left above it")]
    [InlineData("restore file --servers 127.0.0.1:1 --above 0x5", "--above needs --data-dir or --database")]
    [InlineData("restore file --servers 127.0.0.1:1 --wait 0", "--wait needs --data-dir or --database")]
    [InlineData("backup file --accept-loss", "--accept-loss needs --data-dir")]
    [InlineData("ensemble recover --data-dir a --data-dir ''", "--data-dir" + Empty)]
    [InlineData("find / --modified-within '1 month'", "--modified-within needs a number from 0, not '1 month'." + Units)]
    [InlineData(
        "history / --since 600",
        "--since needs a time, not '600'. "
        + "Examples: 10m, '2 hours ago', 14:05, 2026-01-31T12:00:00Z or a zxid such as 0x100000002.")]
    [InlineData(
        "history / --client 10.0.0.",
        "--client needs a client, not '10.0.0.'. An address must be complete, or a network such as 10.0.0.0/24.")]
    [InlineData(
        "history / --since now-1M",
        "--since needs a time, not 'now-1M'. "
        + "M can mean months, which have no fixed length: write m for minutes, or d for days.")]
    [InlineData("history / --since 1m --until 2m", "--since is later than --until")]
    [InlineData("history / --change create,set", "--change needs create, update, delete or acl, not 'set'.")]
    [InlineData(
        "get /a --at 2999-01-01",
        "--at 2999-01-01 is in the future. A time is UTC, unless it ends with an offset or with 'local'.")]
    [InlineData("undo /a", "undo needs --to, --before or --backup; 'history' shows the times and zxids")]
    [InlineData("undo /a --to 1m --before 2m", "--to excludes --before")]
    [InlineData("undo /a --to 1m", "undo asks for a confirmation, which needs a terminal and text output; use --yes or --dry-run")]
    [InlineData("completion tcsh", "SHELL is bash, zsh, fish or powershell, not 'tcsh'.")]
    [InlineData("ls / / /", "Unrecognized command or argument '/'.")]
    [InlineData("unlist /a", "There is no command 'unlist'.")]
    [InlineData("rmr /a", "There is no command 'rmr'; use rm -r.")]
    [InlineData("ls -R", "ls lists only the children. For all descendants, use 'coordination tree'.")]
    [InlineData("ls -lR /a", "ls lists only the children. For all descendants, use 'coordination tree'.")]
    [InlineData("ls /a --recursive", "ls lists only the children. For all descendants, use 'coordination tree'.")]
    [InlineData("ls -la", "There is no option '-la'. If it is a path, write /-la.")]
    [InlineData("create /a -x", "there is no option '-x'; if it is data, put -- before it")]
    [InlineData("create /a --ephemeral --ttl 5", "--ephemeral excludes --container and --ttl.")]
    [InlineData("cp /a zoo1:2181/a", "'zoo1:2181/a' is a server; use --servers, or --to for a copy. If it is a path, write /zoo1:2181/a.")]
    [InlineData(
        "acl /a digest:ann:secret:rw",
        "'digest:ann:***:rw' needs the hash of the password. For your own identity, use --digest and auth::rw.")]
    public async Task Invalid_argument_ends_the_program_with_one_clear_line(string arguments, string message)
    {
        var run = await ToolRun.RunShellAsync(_servers, $"coordination {arguments}");
        Assert.Equal($"coordination: {message}", run.Error.Split("\nTry '")[0].TrimEnd());
        Assert.Equal(2, run.ExitCode);
        Assert.Empty(run.Text);
    }

    [Fact]
    public async Task Empty_value_of_each_option_is_rejected()
    {
        // Each option is tried with the first command that has it.
        var options = (await ToolHelp.ReadCommandsAsync()).SelectMany(static help => help.Options
            .SelectMany(static row => OptionWithValue().Matches(row.Name))
            .Select(option => (help.Command, Name: option.Groups[1].Value)));
        Assert.NotEmpty(options);
        foreach (var (command, name) in options.DistinctBy(static option => option.Name))
        {
            var run = await ToolRun.RunAsync(_servers, [.. command, name, ""]);
            Assert.Equal((2, $"coordination: {name}{Empty}"), (run.ExitCode, run.Error.Split('\n')[0]));
        }
    }

    [Theory]
    [InlineData("COORDINATION_SERVERS")]
    [InlineData("COORDINATION_DIGEST")]
    [InlineData("COORDINATION_SASL")]
    [InlineData("COORDINATION_CLIENT_TLS_CA")]
    public async Task Empty_variable_for_the_servers_or_a_login_is_rejected(string name)
    {
        var run = await ToolRun.RunShellAsync(_servers, $"{name}= coordination ls /");
        Assert.Equal((2, $"coordination: {name}{Empty}\n"), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData("CLIENT_TLS=ture", "COORDINATION_CLIENT_TLS needs true or false, not 'ture'")]
    [InlineData("CLIENT_KERBEROS=maybe", "COORDINATION_CLIENT_KERBEROS needs true or false, not 'maybe'")]
    [InlineData("CLIENT_KERBEROS=1 COORDINATION_SASL=a:b", "--sasl cannot be combined with the options for Kerberos")]
    [InlineData("CLIENT_TLS_CAA=x", "did you mean COORDINATION_CLIENT_TLS_CA?")]
    [InlineData("TLS=true", "did you mean COORDINATION_CLIENT_TLS?")]
    [InlineData("DIGETS=a:b", "did you mean COORDINATION_DIGEST?")]
    [InlineData("SERVER=a", "did you mean COORDINATION_SERVERS?")]
    [InlineData("SERVER_ID=1 COORDINATION_TLS_KEY=key.pem COORDINATION_SASL=a", "--sasl needs USER:PASSWORD")]
    public async Task Variable_for_the_servers_or_a_login_is_applied_or_rejected(string variables, string message)
    {
        var run = await ToolRun.RunShellAsync(_servers, $"COORDINATION_{variables} coordination ls /");
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(message, run.Error);
    }

    [Theory]
    [InlineData("undo /a --yes --to 21:58", true)]
    [InlineData("undo /a --yes --before '2026-01-31 14:05'", true)]
    [InlineData("restore file --data-dir new --until yesterday", true)]
    [InlineData("job rerun /a 03:00", true)]
    [InlineData("cron /a @daily --end 2030-01-31 -- true", true)]
    [InlineData("undo /a --yes --to '21:58 local'", false)]
    [InlineData("undo /a --yes --to '21:58 UTC'", false)]
    [InlineData("undo /a --yes --to 21:58+02:00", false)]
    [InlineData("undo /a --yes --to 10m", false)]
    [InlineData("job fill /a 2026-01-01 2026-01-31", false)]
    [InlineData("history / --since 21:58", false)]
    public async Task Time_needs_a_zone_if_the_command_changes_data(string arguments, bool isRejected)
    {
        var run = await ToolRun.RunShellAsync(_servers, $"TZ=Europe/Berlin COORDINATION_TIMEOUT=0.1 coordination {arguments}");
        Assert.Equal((isRejected, isRejected), (run.ExitCode == 2, run.Error.Contains("needs a zone")));
    }

    [Fact]
    public async Task Invalid_certificate_files_are_named()
    {
        using var files = new TemporaryDirectory();
        using var authority = new TestAuthority("an authority");
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        string certificate = files.Combine("own.pem");
        string key = files.Combine("other.key");
        await File.WriteAllTextAsync(certificate, authority.Pem);
        await File.WriteAllTextAsync(key, other.ExportPkcs8PrivateKeyPem());
        string[][] invalid = [["--tls-ca", key], ["--tls-cert", key], ["--tls-cert", certificate, "--tls-key", key]];
        foreach (string[] options in invalid)
        {
            var run = await ToolRun.RunAsync(_servers, ["ls", "/", .. options]);
            Assert.StartsWith($"coordination: {options[^1]} ", run.Error);
            Assert.Single(run.Error.TrimEnd().Split('\n'));
            Assert.Equal(2, run.ExitCode);
        }
    }

    [GeneratedRegex("^(?:-[a-z], )?(--[a-z-]+) <")]
    private static partial Regex OptionWithValue();
}
