using System.Diagnostics;
using Coordination.Hosting.Options;
using Coordination.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.ZooKeeperFrontend.Tests.Security;

/// <summary>The ways in which <c>--sasl-users-file</c> changes while a silo runs.</summary>
public sealed class UsersFileReloaderTests : IDisposable
{
    private const string First = "anna:old\nbert:secret\n";

    private readonly TemporaryDirectory _folder = new();
    private readonly BackgroundTask _task = new(UsersFileReloader.TaskName, TimeProvider.System);
    private SaslOptions _options = null!;

    private string UsersFile => _folder.Combine("users");

    private string Users => string.Concat(_options.Users.Passwords.SelectMany(
        static user => user.Select(password => $"{user.Key}:{password}\n")));

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("anna:new\n", "new")]
    [InlineData("# no users\n", null)]
    public void Console_loses_a_removed_user(string text, string? password)
    {
        File.WriteAllText(UsersFile, First);
        var users = new ConsoleUsers(UsersFile);

        File.WriteAllText(UsersFile, text);
        users.Reloader!.Check(_task, NullLogger.Instance);
        users.Reloader.Check(_task, NullLogger.Instance);

        Assert.Equal((password, null), (users.FindPassword("anna"), users.FindPassword("bert")));
    }

    [Theory]
    [InlineData("anna:old\nbert:secret\nanna:new\n", "anna:old\nanna:new\nbert:secret\n")]
    [InlineData("anna:old\r\nanna:new", "anna:old\nanna:new\n")]
    [InlineData("anna:old", "anna:old\n")]
    [InlineData("anna:old\nbert:sec\n", "anna:old\nbert:sec\n")]
    [InlineData("""Server { a.Module required user_anna="old"; a.Module required user_anna="new"; };""", "anna:new\n")]
    public void File_that_replaces_the_first_one_applies(string text, string expected)
    {
        Start(First);
        File.WriteAllText(_folder.Combine("next"), text);
        File.Move(_folder.Combine("next"), UsersFile, overwrite: true);
        Check(times: 2);
        Assert.Equal((expected, null), (Users, _task.Cause));
    }

    [Theory]
    [InlineData(null, "Could not find file")]
    [InlineData("", "the file contains no users")]
    [InlineData("anna:new\nber", "line 2: expected user:password")]
    [InlineData("anna:new\nbert:sec", "cut off")]
    [InlineData("anna:old\ncarl:", "cut off")]
    [InlineData("anna:old\nanna:\n", "line 2: one of the two passwords of this user is empty")]
    [InlineData("anna:a\nanna:b\nanna:c\n", "line 3: this user has more than two passwords")]
    [InlineData("anna:a\nanna:b\nanna:b\nanna:c\n", "line 4: this user has more than two passwords")]
    [InlineData("anna:new\n\0\0\0", "NUL bytes")]
    [InlineData("Server { a.Module required user_anna=\"new\"", "unexpected end of the file")]
    [InlineData("Server { a.Krb5LoginModule required user_anna=\"new\"; };", "Krb5LoginModule")]
    public void Invalid_file_keeps_the_users_and_is_reported_until_its_repair(string? text, string cause)
    {
        Start(First);
        File.Delete(UsersFile);
        if (text is not null)
            File.WriteAllText(UsersFile, text);
        Check(times: 3);
        Assert.Equal(First, Users);
        Assert.Contains(cause, _task.Cause);

        File.WriteAllText(UsersFile, First);
        Check(times: 2);
        Assert.Equal((First, null), (Users, _task.Cause));
    }

    [Fact]
    public void File_that_is_being_written_applies_only_when_it_is_complete()
    {
        const string next = "anna:old\nanna:new\nbert:secret\n";
        Start(First);
        for (int length = 0; length <= next.Length; length++)
        {
            File.WriteAllText(UsersFile, next[..length]);
            Check(times: 1);
            Assert.Equal((First, null), (Users, _task.Cause));
        }
        Check(times: 1);
        Assert.Equal(next, Users);
    }

    [Fact]
    public void Abandoned_copy_of_the_file_never_shortens_a_password()
    {
        for (int length = 0; length < First.Length; length++)
        {
            Start(First);
            File.WriteAllText(UsersFile, First[..length]);
            Check(times: 2);
            Assert.Contains(Users, (string[])[First, "anna:old\n"]);
        }
    }

    [Fact]
    public void Random_file_applies_or_is_reported()
    {
        string[] parts = ["anna", ":", ":x", "\n", "\r", " ", "#", "\"", "\\", "Server {", "a.M required ", "user_a=", ";", "};"];
        var random = new Random(1);
        Start(First);
        for (int i = 0; i < 500; i++)
        {
            string before = Users;
            string text = string.Concat(random.GetItems(parts, random.Next(10)));
            File.WriteAllText(UsersFile, text);
            Check(times: 2);
            Assert.True(Users.Length > 0 && (_task.Cause is null || Users == before), text);
        }
    }

    [LinuxFact]
    public void Secret_of_Kubernetes_applies_when_only_the_target_of_its_link_changes()
    {
        foreach (string name in (string[])["old", "new"])
        {
            string path = Path.Combine(Directory.CreateDirectory(_folder.Combine(name)).FullName, "users");
            File.WriteAllText(path, $"anna:{name}\n");
            // Neither the length nor the time shows the change.
            File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        }
        Directory.CreateSymbolicLink(_folder.Combine("..data"), "old");
        File.CreateSymbolicLink(UsersFile, "..data/users");
        Start();

        Directory.Delete(_folder.Combine("..data"));
        Directory.CreateSymbolicLink(_folder.Combine("..data"), "new");
        Directory.Delete(_folder.Combine("old"), recursive: true);
        Check(times: 2);
        Assert.Equal("anna:new\n", Users);
    }

    [LinuxFact]
    public async Task Pipe_is_read_only_once()
    {
        ChildProcess.Expect("mkfifo", UsersFile);
        await using var writer = new ChildProcess(new ProcessStartInfo("sh", ["-c", "echo anna:old > \"$0\"", UsersFile]));
        Start();
        await writer.WaitForExitAsync(Wait.Timeout);
        Assert.Equal("anna:old\n", Users);
        Assert.Null(_options.Reloader);
    }

    private void Start(string text)
    {
        File.WriteAllText(UsersFile, text);
        Start();
    }

    private void Start() => _options = SaslOptions.Read(
        new ConfigurationBuilder().AddInMemoryCollection([new(KnownOptions.SaslUsersFile.Name, UsersFile)]).Build());

    private void Check(int times)
    {
        for (int i = 0; i < times; i++)
            _options.Reloader!.Check(_task, NullLogger.Instance);
    }
}
