namespace Coordination.Compatibility.Tests.Released;

/// <summary>The data folders of an ensemble of a release.</summary>
[Trait("Length", "long")]
[Collection(nameof(EnsembleFolderTests))]
public abstract class EnsembleFolderTests(string release) : ReleasedDataTests($"{release}/ensemble.json.gz")
{
    // The folders contain these addresses, so the tests cannot choose free ports, and run one at a time.
    private const string Servers = "1=127.0.0.1:24871,2=127.0.0.1:24872,3=127.0.0.1:24873";

    private readonly TemporaryDirectory _folders = new();
    private readonly List<SiloProcess> _others = [];
    private IDisposable? _portLock;

    protected override SiloOptions Options => OptionsOf(1);

    public override async ValueTask InitializeAsync()
    {
        // The classes of two releases can run in different processes.
        _portLock = await FileLock.TakeAsync(
            Path.Combine(Path.GetTempPath(), $"coordination-released-ports-{Environment.UserName}"), TimeSpan.FromMinutes(15));
        await ReleasedContents.ExtractAsync($"{release}/ensemble.tgz", _folders);
    }

    public override async ValueTask DisposeAsync()
    {
        foreach (var silo in _others)
            await silo.DisposeAsync();
        _folders.Dispose();
        _portLock?.Dispose();
    }

    protected override async Task<SiloProcess> StartAsync()
    {
        await StartOthersAsync();
        return await base.StartAsync();
    }

    private async Task StartOthersAsync()
    {
        _others.Add(SiloProcess.Launch(OptionsOf(2)));
        _others.Add(SiloProcess.Launch(OptionsOf(3)));
        // The first silo joins an elected leader, and all three folders have to be usable.
        await Task.WhenAll(_others.Select(static silo => silo.WaitUntilStartedAsync()));
    }

    private SiloOptions OptionsOf(int server) => new()
    {
        DataDirectory = _folders.Combine($"data{server}"),
        Arguments =
        [
            "--ensemble", Servers, "--server-id", $"{server}", "--election-timeout", "2000", "--silo-lease", "20000",
            "--silo-address", "127.0.0.1", "--silo-port", $"{FreePort.Take()}", "--gateway-port", $"{FreePort.Take()}",
        ],
    };

    public sealed class SecondRelease() : EnsembleFolderTests("d91c693");

    public sealed class ThirdRelease() : WithMemberFile("bb7997ad", level: 6);

    public sealed class FourthRelease() : WithMemberFile("ad3b60ab", level: 6);

    public sealed class FifthRelease() : WithMemberFile("d4f0b3ed", level: 7);

    public sealed class SixthRelease() : WithMemberFile("fda70cc3", level: 7);

    public sealed class SeventhRelease() : WithMemberFile("5578a7aa", level: 7);

    public sealed class EighthRelease() : WithMemberFile("e62092d6", level: 7);

    public sealed class NinthRelease() : WithMemberFile("2a6ad46c", level: 7)
    {
        [SiloTheory]
        [InlineData("", "is the data folder of server 1 of an ensemble")]
        [InlineData($"--ensemble {Servers} --server-id 2", "is the data folder of server 1, not of server 2")]
        [InlineData($"--ensemble {Servers} --server-id 1 --format-level 6", "which is above --format-level 6")]
        public async Task Rejected_start_leaves_the_log_to_the_earlier_version(string arguments, string cause)
        {
            var options = OptionsOf(1) with { Arguments = arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries) };
            await using var silo = SiloProcess.Launch(options);

            Assert.NotEqual(0, await silo.WaitForExitAsync(Wait.Timeout));

            Assert.Contains(cause, silo.Output);
            Assert.DoesNotContain("converting", silo.Output);
            Assert.Empty(Directory.GetDirectories(_folders.Combine("data1"), "segments-*"));
        }
    }

    /// <summary>These folders have format level 6 or higher, and the file <c>member</c>.</summary>
    public abstract class WithMemberFile(string release, int level) : EnsembleFolderTests(release)
    {
        [Fact]
        public async Task Format_level_stays_in_force()
        {
            await StartOthersAsync();
            await using var silo = SiloProcess.Launch(
                Options with { Arguments = [.. Options.Arguments, "--format-level", $"{level - 1}"] });
            Assert.NotEqual(0, await silo.WaitForExitAsync(MaxStart));
            Assert.Contains($"level {level}, which is above --format-level", silo.Output);
        }

        [Fact]
        public async Task Member_file_lets_a_server_with_a_damaged_log_be_repaired()
        {
            string[] before = await ReadMemberFilesAsync();
            foreach (string file in Directory.GetFiles(_folders.Combine("data1"), "log.db*"))
                await File.WriteAllBytesAsync(file, [.. Enumerable.Repeat((byte)0x55, 8192)]);

            await using var silo = await StartAsync();
            await using var session = await ReattachAsync(silo);
            await Contents.ExpectAsync(silo);
            string[] after = await ReadMemberFilesAsync();
            Assert.Equal(before[1..], after[1..]);
            // The words are the server, the folder's id, the former ids, and a checksum. Only this file still had the old id.
            Assert.Equal([before[0].Split(' ')[1]], after[0].Split(' ')[2..^1]);
        }

        private Task<string[]> ReadMemberFilesAsync() => Task.WhenAll(
            Enumerable.Range(1, 3).Select(server => File.ReadAllTextAsync(_folders.Combine($"data{server}/member"))));
    }
}
