using System.Runtime.Versioning;
using System.Text;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

/// <summary>Where <c>export</c> writes to.</summary>
[Trait("Length", "long")]
[UnsupportedOSPlatform("windows")]
public sealed class DataExportTests(Servers servers) : IDisposable
{
    private readonly TemporaryDirectory _files = new();

    private string Silo => servers[ServerKind.Silo];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("yaml")]
    [InlineData("json")]
    public async Task Import_of_an_export_keeps_types_and_times_to_live(string format)
    {
        var run = await CoordinatingShell.RunAsync($"{Silo}/types-{format}", $"""
            set -e
            coordination create /a/container --container --parents >/dev/null
            coordination create /a/expiring text --ttl 1h >/dev/null
            coordination export /a first.{format}
            coordination rm -r --yes /a >/dev/null
            coordination import first.{format} >/dev/null
            coordination export /a second.{format}
            cmp first.{format} second.{format}
            tr -d '"' <second.{format} | grep -o 'type: container\|ttl: [0-9]*ms'
            """);
        Assert.Equal((0, "type: container\nttl: 3600000ms\n"), (run.ExitCode, run.Text));
    }

    [Theory]
    [InlineData("unreadable")]
    [InlineData("masked", "ann:bm90IGEgcmVhbCBoYXNoIQ==")]
    public async Task Incomplete_export_replaces_no_file(string name, string? administrator = null)
    {
        AclEntry[] acl = administrator is null ? [new(Permissions.Write, "world", "anyone")]
            : [new(Permissions.Read, "world", "anyone"), new(Permissions.All, "digest", administrator)];
        await CreateAsync(Silo, $"/{name}");
        await using (var client = await ConnectAsync(Silo))
            Assert.True((await client.CreateAsync($"/{name}/a", [], acl: acl)).IsOk);
        string file = _files.Combine("old.yaml");
        await File.WriteAllTextAsync(file, "old");
        var run = await ToolRun.RunAsync(Silo, "export", $"/{name}", file);
        Expect(5, run);
        Assert.Contains($"{file} is unchanged", run.Error);
        Assert.Equal("old", await File.ReadAllTextAsync(file));
        Assert.Equal([file], Directory.GetFiles(_files.Path));
        Expect(5, await ToolRun.RunAsync(Silo, "export", $"/{name}", _files.Combine("new.yaml")));
        Assert.StartsWith($"/{name}: {name}\n", await File.ReadAllTextAsync(_files.Combine("new.yaml")));
    }

    [Fact]
    public async Task Export_replaces_a_file_in_shared_memory()
    {
        await CreateAsync(Silo, "/shared");
        string file = $"/dev/shm/{Guid.NewGuid():N}.yaml";
        try
        {
            await File.WriteAllTextAsync(file, new string('x', 1000));
            Expect(0, await ToolRun.RunAsync(Silo, "export", "/shared", file));
            Assert.Equal("/shared: shared\n", await File.ReadAllTextAsync(file));
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Theory]
    [InlineData("coordination export /fifo /dev/stdout | cat", "/fifo: fifo\n")]
    [InlineData("mkfifo p; cat p & coordination export /fifo p; wait; test -p p && echo pipe", "/fifo: fifo\npipe\n")]
    public async Task Export_writes_into_pipes(string script, string output)
    {
        if (await ReadAsync(Silo, "/fifo") is "")
            await CreateAsync(Silo, "/fifo");
        var run = await ToolRun.RunShellAsync(Silo, $"cd '{_files.Path}'; {script}");
        Assert.Equal(output, run.Text);
    }

    [Fact]
    public async Task New_files_are_not_readable_by_all_users()
    {
        await CreateAsync(Silo, "/modes");
        var run = await CoordinatingShell.RunAsync(Silo, """
            umask 0
            touch old
            coordination export /modes old; coordination export /modes new
            stat -c %a old new
            EDITOR='stat -c %a >>edited' SHELL=/bin/bash script --quiet --command 'coordination edit /modes' /dev/null >/dev/null
            cat edited
            """);
        Assert.Equal("666\n640\n600\n", run.Text);
    }

    [Fact]
    public async Task Export_keeps_a_private_file_private()
    {
        await CreateAsync(Silo, "/private");
        string file = _files.Combine("private.yaml");
        await File.WriteAllTextAsync(file, "old");
        const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        File.SetUnixFileMode(file, Private);
        var modes = new List<UnixFileMode>();
        await using var relay = new RequestRelay(Silo, request =>
        {
            if (request.Has("/private"))
                modes.AddRange(Directory.GetFiles(_files.Path).Select(File.GetUnixFileMode));
            return Task.CompletedTask;
        });
        Expect(0, await ToolRun.RunAsync(relay.Address, "export", "/private", file));
        Assert.True(modes.Count > 1);
        Assert.All([.. modes, File.GetUnixFileMode(file)], static mode => Assert.Equal(Private, mode));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" --output json")]
    public async Task Export_escapes_format_characters_in_a_terminal(string options)
    {
        string path = $"/bidi{options.Length}";
        await CreateAsync(Silo, path, Encoding.UTF8.GetBytes("a\u202eb\u00adc"));
        var run = await ToolRun.RunInTerminalAsync(Silo, "", $"coordination export {path} -{options}");
        Assert.Contains("\"a\\u202Eb\\u00ADc\"", run.Text);
    }
}
