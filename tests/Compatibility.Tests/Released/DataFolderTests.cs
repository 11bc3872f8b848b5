namespace Coordination.Compatibility.Tests.Released;

/// <summary>The data folder of a silo of the released version.</summary>
public sealed class DataFolderTests() : ReleasedDataTests("folder.json.gz")
{
    private static readonly TimeSpan s_maxStop = TimeSpan.FromSeconds(60);

    private readonly TemporaryDirectory _folder = new();

    protected override SiloOptions Options => new() { DataDirectory = _folder.Path, ReadyWithin = MaxStart };

    public override async ValueTask InitializeAsync() => await ReleasedContents.ExtractAsync("folder.tgz", _folder);

    public override ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    [Trait("Length", "long")]
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Reminders_are_ignored_and_kept(bool areDamaged)
    {
        string[] files = Directory.GetFiles(_folder.Path, "reminders.db*");
        Assert.Equal(3, files.Length);
        if (areDamaged)
        {
            foreach (string file in files)
                await File.WriteAllTextAsync(file, "damaged");
        }

        byte[][] before = await ReadAllAsync(files);
        await using (var silo = await SiloProcess.StartAsync(Options))
        {
            await using var session = await ReattachAsync(silo);
            Assert.Equal(0, await silo.TerminateAsync(s_maxStop));
        }

        Assert.Equal(before, await ReadAllAsync(files));
    }

    [Trait("Length", "long")]
    [Fact]
    public async Task Start_that_rejects_the_first_zxid_leaves_the_log_to_the_earlier_version()
    {
        await using var silo = SiloProcess.Launch(Options with { Arguments = ["--first-zxid", "0x1000000000000000"] });

        Assert.NotEqual(0, await silo.WaitForExitAsync(MaxStart));

        Assert.Contains("--first-zxid needs a new server", silo.Output);
        Assert.Empty(Directory.GetDirectories(_folder.Path, "segments-*"));
    }

    private static Task<byte[][]> ReadAllAsync(string[] files) => Task.WhenAll(files.Select(file => File.ReadAllBytesAsync(file)));
}
