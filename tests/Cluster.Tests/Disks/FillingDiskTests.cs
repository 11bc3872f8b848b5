using System.Diagnostics;
using System.Security.Cryptography;

namespace Coordination.Cluster.Tests.Disks;

/// <summary>A silo on a real volume of 200 MB.</summary>
[Trait("Length", "release")]
[Trait("Part", "disks")]
public sealed class FillingDiskTests
{
    [SiloFact]
    public async Task Silo_reports_a_filling_disk_until_there_is_room()
    {
        using var folder = new TemporaryDirectory();
        string volume = Directory.CreateDirectory(folder.Combine("volume")).FullName;
        string link = folder.Combine("link");
        int http = FreePort.Take();
        var program = SiloExecutable.StartInfo(null);
        await using var silo = await SiloProcess.StartAsync(new SiloOptions
        {
            // The link leads the test into the silo's view of the volume.
            Program = () => new ProcessStartInfo("unshare", [
                "-rm", "sh", "-c", $"mount -t tmpfs -o size=200m none '{volume}' && ln -sfn /proc/$$/root'{volume}' '{link}' "
                + "&& exec \"$@\"", "sh", program.FileName, .. program.ArgumentList]),
            DataDirectory = Path.Combine(volume, "data"),
            Arguments = ["--http-port", $"{http}"],
        });
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Task<string> ReadMetricsAsync() => client.GetStringAsync(new Uri($"http://127.0.0.1:{http}/metrics"));
        Task ExpectAsync(string line) =>
            Wait.UntilAsync(async () => (await ReadMetricsAsync()).Contains($"\n{line}\n", StringComparison.Ordinal));
        await ExpectAsync($"disk_size_bytes {200 << 20}");
        Assert.Contains("diagnosis_finding{cause=\"low-disk-space\"} 0", await ReadMetricsAsync());

        string ballast = Path.Combine(link, "ballast");
        await File.WriteAllBytesAsync(ballast, new byte[120 << 20]);

        await ExpectAsync("diagnosis_finding{cause=\"low-disk-space\"} 1");
        Assert.Contains("is running out of space", await FourLetterWord.AskAsync(silo.ClientEndPoint, "diag", Wait.Timeout));
        await silo.ExpectOutputAsync("Low disk space");
        File.Delete(ballast);
        await ExpectAsync("diagnosis_finding{cause=\"low-disk-space\"} 0");
    }

    [Fact]
    public async Task Returning_server_trims_its_history_to_catch_up()
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.LongTimeouts);
        string volume = Directory.CreateDirectory(ensemble.FolderOf(0)).FullName;
        await RunAsync("mount", "-t", "tmpfs", "-o", "size=200m", "none", volume);
        try
        {
            await ensemble.StartAllAsync();
            await using (var first = await ensemble.ConnectAsync(1))
                await first.CreateAsync("/large", []);
            // Either half fits into the volume, but both do not.
            await WriteAsync(megabytes: 100);
            await ensemble.Silos[0].TerminateAsync(Wait.Timeout);
            int version = await WriteAsync(megabytes: 110);

            await ensemble.Silos[0].StartAgainAsync();

            await using var client = await ensemble.ConnectAsync(0);
            Assert.Equal(version, (await client.ExistsAsync("/large")).Value.Version);
            Assert.Contains("while this server catches up", ensemble.Silos[0].Output);
        }
        finally
        {
            await RunAsync("umount", "--lazy", volume);
        }

        async Task<int> WriteAsync(int megabytes)
        {
            await using var client = await ensemble.ConnectAsync(1);
            for (int i = 0; i < 2 * megabytes; i++)
                Assert.True((await client.SetDataAsync("/large", RandomNumberGenerator.GetBytes(500_000))).IsOk);
            return (await client.ExistsAsync("/large")).Value.Version;
        }
    }

    private static Task RunAsync(string program, params string[] arguments) =>
        ClientProgram.RunAsync(new ProcessStartInfo(program, arguments), "mount", Wait.Timeout);
}
