using System.Globalization;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using Microsoft.Data.Sqlite;

namespace Coordination.ZooKeeperFrontend.Tests.Options;

/// <summary>Data folders that the silo must reject without changing them.</summary>
[Trait("Length", "long")]
public sealed class DataFolderTests
{
    static DataFolderTests() => SQLitePCL.Batteries_V2.Init();

    [SiloFact(Timeout = 180_000)]
    public async Task Folder_with_unknown_files_is_rejected_unchanged()
    {
        using var directory = new TemporaryDirectory();
        await File.WriteAllTextAsync(directory.Combine("thesis.txt"), "the only copy");
        string line = await ExpectRejectionWithoutChangeAsync(directory.Path);
        Assert.Contains(directory.Path, line);
        Assert.Contains("thesis.txt", line);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Folder_of_ZooKeeper_is_rejected_unchanged()
    {
        using var directory = new TemporaryDirectory();
        Directory.CreateDirectory(directory.Combine("version-2"));
        await File.WriteAllTextAsync(directory.Combine("version-2/snapshot.0"), "ZKSN");
        Assert.Contains("version-2", await ExpectRejectionWithoutChangeAsync(directory.Path));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task File_instead_of_a_folder_is_rejected()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.Combine("file");
        await File.WriteAllTextAsync(file, "no folder");
        string line = await SiloCommand.ExpectRejectionAsync(Arguments(file));
        Assert.Contains(file, line);
        Assert.Equal("no folder", await File.ReadAllTextAsync(file));
    }

    [SiloFact(Timeout = 180_000)]
    [UnsupportedOSPlatform("windows")]
    public async Task Read_only_folder_is_rejected()
    {
        using var directory = new TemporaryDirectory();
        string folder = directory.Combine("read-only");
        if (Environment.IsPrivilegedProcess)
        {
            // Permissions do not apply to root, but even root cannot create a folder here.
            folder = "/proc/coordination";
        }
        else
        {
            Directory.CreateDirectory(folder, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        string line = await SiloCommand.ExpectRejectionAsync(Arguments(folder));
        Assert.Contains(folder, line);
        if (Directory.Exists(folder))
            Assert.Empty(Directory.EnumerateFileSystemEntries(folder));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Folder_of_a_running_silo_is_rejected()
    {
        await using var user = await SiloProcess.StartAsync();
        await using var client = await RawZooKeeperClient.ConnectAsync(user.ClientEndPoint);
        string line = await SiloCommand.ExpectRejectionAsync(Arguments(user.DataDirectory));
        Assert.Contains(user.DataDirectory, line);
        Assert.Contains("in use by another process", line);
        Assert.True((await client.CreateAsync("/unharmed", null)).IsOk);
        await client.CloseSessionAsync();
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("log.db")]
    [InlineData("checkpoint.db")]
    public async Task Folder_of_a_newer_format_is_rejected_unchanged(string file)
    {
        using var directory = new TemporaryDirectory();
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        // The last byte of the user version in SQLite's header.
        DataFiles.Write(directory.Combine(file), 63, [99]);

        string line = await ExpectRejectionWithoutChangeAsync(directory.Path);
        Assert.Contains(file, line);
        Assert.Contains("format 99", line);
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("log.db", 0)]
    [InlineData("log.db", 100)]
    [InlineData("checkpoint.db", 200)]
    public async Task Folder_with_an_overwritten_file_is_rejected_unchanged(string file, int from)
    {
        using var directory = new TemporaryDirectory();
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        byte[] content = await File.ReadAllBytesAsync(directory.Combine(file));
        content.AsSpan(from).Fill(0x5a);
        await File.WriteAllBytesAsync(directory.Combine(file), content);
        string line = await ExpectRejectionWithoutChangeAsync(directory.Path);
        Assert.Contains(directory.Combine(file), line);
        Assert.Contains(from == 0 ? "its header is missing or damaged" : "damaged", line);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Reminders_of_an_old_version_are_ignored_and_kept()
    {
        using var directory = new TemporaryDirectory();
        string file = directory.Combine("reminders.db");
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        await File.WriteAllTextAsync(file, "damaged");
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        Assert.Equal("damaged", await File.ReadAllTextAsync(file));
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Folder_with_a_truncated_log_is_rejected_unchanged()
    {
        using var directory = new TemporaryDirectory();
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        string segment = DataFiles.Segments(directory.Path)[0];
        using (var log = File.OpenWrite(segment))
            log.SetLength(20);
        string line = await ExpectRejectionWithoutChangeAsync(directory.Path);
        Assert.Contains($"{segment} is damaged", line);
    }

    [SiloFact(Timeout = 180_000)]
    public async Task Overwritten_log_keeps_its_segments_after_a_kill()
    {
        using var directory = new TemporaryDirectory();
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
        {
            await using var client = await RawZooKeeperClient.ConnectAsync(silo.ClientEndPoint);
            Assert.True((await client.CreateAsync("/kept", null)).IsOk);
            await silo.KillAsync();
        }

        string segment = DataFiles.Segments(directory.Path)[0];
        byte[] before = await File.ReadAllBytesAsync(segment);
        Assert.NotEmpty(before);
        byte[] content = await File.ReadAllBytesAsync(directory.Combine("log.db"));
        content.AsSpan(100).Fill(0x5a);
        await File.WriteAllBytesAsync(directory.Combine("log.db"), content);
        string line = await SiloCommand.ExpectRejectionAsync(Arguments(directory.Path));
        Assert.Contains("log.db", line);
        Assert.Contains("damaged", line);
        Assert.Equal(before, await File.ReadAllBytesAsync(segment));
        Assert.Equal(content, await File.ReadAllBytesAsync(directory.Combine("log.db")));
    }

    [SiloTheory(Timeout = 180_000)]
    [InlineData("UPDATE znode SET data = x'00' WHERE path = '/zookeeper/extensions'", "/zookeeper/extensions")]
    [InlineData("DELETE FROM znode WHERE path = '/zookeeper/quota'", "the table znode")]
    public async Task Damaged_checkpoint_is_rejected_unchanged(string damage, string named)
    {
        using var directory = new TemporaryDirectory();
        await using (var silo = await SiloProcess.StartAsync(new SiloOptions { DataDirectory = directory.Path }))
            Assert.Equal(0, await silo.TerminateAsync(RunningSilo.Soon));
        await using (var connection = Open(directory.Combine("checkpoint.db")))
        {
            var command = connection.CreateCommand();
            command.CommandText = damage;
            Assert.Equal(1, await command.ExecuteNonQueryAsync());
        }

        string line = await ExpectRejectionWithoutChangeAsync(directory.Path);
        Assert.Contains(directory.Combine("checkpoint.db"), line);
        Assert.Contains(named, line);
    }

    private static string[] Arguments(string folder) =>
    [
        "--client-port", FreePort.Take().ToString(CultureInfo.InvariantCulture), "--http-port", "0", "--data-dir", folder,
    ];

    private static async Task<string> ExpectRejectionWithoutChangeAsync(string folder)
    {
        var before = ReadAll(folder);
        string line = await SiloCommand.ExpectRejectionAsync(Arguments(folder));
        Assert.Equal(before, ReadAll(folder));
        return line;
    }

    private static List<(string Name, string Content, DateTime Written)> ReadAll(string folder) =>
    [
        .. Directory.EnumerateFileSystemEntries(folder, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            // Locking is not a change.
            .Where(static path => Path.GetFileName(path) != "lock")
            .Select(static path => (
                path,
                File.Exists(path) ? Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(path))) : "",
                File.GetLastWriteTimeUtc(path))),
    ];

    private static SqliteConnection Open(string file)
    {
        // Without pooling, Close closes the file.
        var connection = new SqliteConnection($"Data Source={file};Pooling=False");
        connection.Open();
        return connection;
    }
}
