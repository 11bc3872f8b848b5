using System.Text;
using Coordination.Testing.RawProtocol;
using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class DataFileTests(Servers servers) : IDisposable
{
    private static readonly string[] s_pieces =
    [
        "a", "B", "30", "true", "null", "~", " ", "  ", "\n", "\n\n", "\t", "\r", "\r\n", ":", ": ", "#", " #", "-", "- ", "'", "\"", "\\", "%", "@",
        "`", "{", "}", "[", "]", ",", "&", "*", "!", "|", ">", "?", "=", "---", "...", "é", "\u0085", "\u00a0", "\u2028", "\u200b", "\u202e", "\ufeff",
        "\ufffd", "\u00ad", "\U0001f600", "\0", "\e", "\x7f",
    ];

    private readonly TemporaryDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(ServerKind.Silo, "yaml")]
    [InlineData(ServerKind.Silo, "json")]
    [InlineData(ServerKind.ZooKeeper, "yaml")]
    [InlineData(ServerKind.ZooKeeper, "json")]
    public async Task Export_and_import_restore_every_byte_and_acl(ServerKind server, string format)
    {
        var random = new Random(1);
        string root = $"/exact-{format}";
        var znodes = new Dictionary<string, byte[]?>
        {
            [$"{root}/null"] = null,
            [$"{root}/empty"] = [],
            [$"{root}/bytes"] = [.. Enumerable.Range(0, 256).Select(static value => (byte)value)],
            [$"{root}/large"] = Enumerable.Repeat((byte)'x', 900_000).ToArray(),
            [$"{root}/a 'name': \"with\" # all [sorts] {{of}} é"] = "- x"u8.ToArray(),
            [$"{root}/{new string('n', 1500)}"] = "a long path"u8.ToArray(),
        };
        for (int i = 0; i < 500; i++)
            znodes[$"{root}/random-{i:000}"] = Encoding.UTF8.GetBytes(string.Concat(random.GetItems(s_pieces, random.Next(1, 7))));
        await using var client = await ConnectAsync(servers[server]);
        Assert.True((await client.CreateAsync(root, [])).IsOk);
        var created = await Task.WhenAll(znodes.Select(znode => client.CreateAsync(znode.Key, znode.Value)));
        Assert.All(created, static znode => Assert.True(znode.IsOk, $"{znode}"));
        AclEntry[] acl = [new(Permissions.All, "digest", "ann:hash="), new(Permissions.Read, "world", "anyone")];
        Assert.True((await client.CreateAsync($"{root}/restricted", "x"u8.ToArray(), acl: acl)).IsOk);
        Assert.True((await client.SetAclAsync(root, [new(Permissions.Read, "world", "anyone")])).IsOk);

        string file = _files.Combine($"all.{format}");
        // The server hides the hash from this client.
        var exported = await ToolRun.RunAsync(servers[server], "export", root, file);
        Assert.Equal(5, exported.ExitCode);
        string text = await File.ReadAllTextAsync(file);
        await File.WriteAllTextAsync(file, text.Replace("digest:ann:x:", "digest:ann:hash=:"));
        Assert.Contains(format == "json" ? $"\"{root}/null\": {{\n    \"text\": null," : $"{root}/null:\n  text: null\n", text);

        Expect(0, await ToolRun.RunAsync($"{servers[server]}/copy", "import", file));
        var copies = await Task.WhenAll(znodes.Keys.Select(path => client.GetDataAsync($"/copy{path}")));
        foreach (var (data, copy) in znodes.Values.Zip(copies))
            Assert.Equal(data ?? [], copy.Value.Data ?? []);
        Assert.Equal(AclEntry.OpenUnsafe, (await client.GetAclAsync($"/copy{root}/empty")).Value.Entries);
        Assert.Equal(ErrorCode.NoAuth, (await client.SetAclAsync($"/copy{root}/restricted", AclEntry.OpenUnsafe)).Error);
        Assert.Equal([new(Permissions.Read, "world", "anyone")], (await client.GetAclAsync($"/copy{root}")).Value.Entries);
    }

    [Theory]
    [InlineData("utf-8", "\n")]
    [InlineData("utf-16", "\r\n")]
    [InlineData("utf-16BE", "\r")]
    public async Task Import_accepts_files_as_editors_save_them(string encoding, string lineEnd)
    {
        string root = $"/saved-{encoding}";
        string yaml = $"""
            # a comment
            {root}/b:{'\t'}text of b  {' '}

            {root}/a:
            {'\t'}acl:{' '}
            {'\t'}{'\t'}- world:anyone:cdrw
            {'\t'}text: |
            {'\t'}{'\t'}if:
            {'\t'}{'\t'}{'\t'}é
            {root}: 30
            """;
        string json = $"{{{"\t"}\"{root}/b\" : \"text of b\",\n\"{root}/a\": {{\"acl\":[\"world:anyone:cdrw\"],\n\t\"text\": \"if:\\n\\té\\n\"}}, \"{root}\": 30 }}";
        foreach (var (name, text) in new[] { ("saved.yaml", yaml), ("saved.json", json) })
        {
            string file = _files.Combine(name);
            // With a byte order mark
            await File.WriteAllTextAsync(file, text.ReplaceLineEndings(lineEnd), Encoding.GetEncoding(encoding));
            Expect(0, await ToolRun.RunAsync(servers[ServerKind.Silo], "import", file, "--delete", "--yes"));
            Assert.Equal(
                $"{root} 30\n{root}/a if:\n\té\n world:anyone:Read, Write, Create, Delete\n{root}/b text of b\n",
                await ReadAsync(servers[ServerKind.Silo], root));
        }
    }

    [Theory]
    [InlineData("yaml", 2, "/invalid/x: y: z")]
    [InlineData("yaml", 2, "/invalid/x: \"y")]
    [InlineData("yaml", 2, "/invalid/x: {txt: y}")]
    [InlineData("yaml", 2, "/invalid/x: {acl: [world:anyone:r]}")]
    [InlineData("yaml", 2, "/invalid/x: {text: y, acl: [world:anyone:z]}")]
    [InlineData("yaml", 2, "/invalid/x: {text: y, acl: [digest:ann:x:r]}")]
    [InlineData("yaml", 2, "/invalid/x: {base64: '?'}")]
    [InlineData("yaml", 2, "/invalid/x/: y")]
    [InlineData("yaml", 2, "/invalid/x: a\0")]
    [InlineData("yaml", 2, "/zookeeper/quota: y")]
    [InlineData("yaml", 3, "/invalid/x: y\n/invalid/x: z")]
    [InlineData("json", 3, "\"/invalid/x\": \"y\"\n\"/invalid/y\": \"z\"}")]
    [InlineData("json", 2, "\"/invalid/x\": [\"y\"]}")]
    [InlineData("json", 2, "\"/invalid/x\": \"\\ud800\"}")]
    public async Task Import_names_the_line_of_an_error_and_changes_nothing(string format, int line, string text)
    {
        string file = _files.Combine($"invalid.{format}");
        await File.WriteAllTextAsync(file, (format == "json" ? "{\"/invalid\": \"\",\n" : "/invalid: a\n") + text);
        var run = await ToolRun.RunAsync(servers[ServerKind.Silo], "import", file);
        Expect(2, run);
        Assert.StartsWith($"coordination: {file}, line {line}: ", run.Error);
        Assert.Empty(await ReadAsync(servers[ServerKind.Silo], "/invalid"));
    }

    [Theory]
    [InlineData("utf-8", "", "E9")]
    [InlineData("utf-8", "EFBBBF", "C3")]
    [InlineData("utf-16", "FFFE", "00D8")]
    [InlineData("utf-16BE", "FEFF", "DC00")]
    public async Task Import_names_a_file_with_invalid_bytes_and_changes_nothing(string encodingName, string mark, string invalid)
    {
        var encoding = Encoding.GetEncoding(encodingName);
        string padding = new('x', 100_000);
        (string Name, string Start, string End)[] files =
        [
            ("middle.yaml", $"/undecodable: {padding}\n/undecodable/b: a", "b\n"),
            ("end.yaml", "/undecodable: a", ""),
            ("middle.json", $"{{\"/undecodable\": \"{padding}", "\"}"),
            ("unknown", "{\"/undecodable\": \"", "\"}"),
        ];
        foreach (var (name, start, end) in files)
        {
            string file = _files.Combine(name);
            byte[] valid = [.. Convert.FromHexString(mark), .. encoding.GetBytes(start)];
            await File.WriteAllBytesAsync(file, [.. valid, .. Convert.FromHexString(invalid), .. encoding.GetBytes(end)]);
            var run = await ToolRun.RunAsync(servers[ServerKind.Silo], "import", file);
            Expect(2, run);
            Assert.StartsWith($"coordination: {file} is not valid {encodingName.ToUpperInvariant()}", run.Error);
        }
        Assert.Empty(await ReadAsync(servers[ServerKind.Silo], "/undecodable"));
    }

    [Fact]
    public async Task Import_keeps_characters_that_span_two_reads()
    {
        string text = string.Concat(Enumerable.Repeat("a\U0001F600", 50_000));
        string file = _files.Combine("long.json");
        await File.WriteAllTextAsync(file, $"{{\"/spanning\": \"{text}\"}}", Encoding.Unicode);
        Expect(0, await ToolRun.RunAsync(servers[ServerKind.Silo], "import", file));
        Assert.Equal($"/spanning {text}\n", await ReadAsync(servers[ServerKind.Silo], "/spanning"));
    }

    [Fact]
    public async Task Export_that_fails_leaves_the_old_file()
    {
        string file = _files.Combine("old.yaml");
        await File.WriteAllTextAsync(file, "old");
        Expect(3, await ToolRun.RunAsync(servers[ServerKind.Silo], "export", "/missing", file));
        Assert.Equal([file], Directory.GetFiles(_files.Path));
        Assert.Equal("old", await File.ReadAllTextAsync(file));
    }
}
