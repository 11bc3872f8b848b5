using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text;
using System.Text.RegularExpressions;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Engine;
using Coordination.Engine.Log;
using Coordination.Engine.Tree;
using Coordination.Storage;
using Coordination.Storage.Backups;
using Coordination.Storage.Reading;
using Raw = Coordination.Testing.RawProtocol;

namespace Coordination.Cluster.Tests.Drills;

/// <summary>Follows the page for disasters: leaders change under load, and then all disks are lost.</summary>
[Trait("Length", "release")]
[Trait("Part", "drill")]
[UnsupportedOSPlatform("windows")]
public sealed class DrillTests(ITestOutputHelper output)
{
    private const string Page = "docs/operate/disasters.md";
    private const string DataFolder = "/var/lib/private/coordination";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Ensemble_is_restored_by_the_numbered_steps(bool doCopiesFail)
    {
        var steps = await ReadStepsAsync();
        using var site = new SecuredSite();
        await using var ensemble = await EnsembleCluster.StartAsync(site.Options);
        foreach (var silo in ensemble.Silos)
            silo.Version = silo.Version.With("--no-founding", "true");
        var disaster = await LoseAllAsync(site, ensemble, doCopiesFail);
        var log = ReadLog(ensemble);

        // The test takes the place of systemd in the steps 1 and 7, and of SSH. BackupProgramTests run step 4 with S3.
        foreach (var silo in ensemble.Silos)
            await RunAsync(site, steps[3].Replace(DataFolder, silo.DataDirectory));
        string addFiles = steps[5].Replace("scp OLD-SERVER:/var/lib/coordination-backups", "cp disks/*");
        if (doCopiesFail)
            await RunAsync(site, $"bash -c '{addFiles}'");
        string restore = WithoutWait(steps[6]).Replace(DataFolder, ensemble.FolderOf(1));
        string report = await RunAsync(site, restore.Replace("root:", "\"$(id -u)\""));
        await Task.WhenAll(ensemble.Silos.Select(static silo => silo.StartAgainAsync()));
        await Wait.UntilAsync(async () => (await site.RunAsync(steps[8])).ExitCode == 0, () => ensemble.Output);
        await CheckAsync(site, ensemble, disaster, log, report);
    }

    [Fact]
    public async Task Silos_on_PostgreSQL_are_restored_into_a_new_database()
    {
        using var site = new SecuredSite();
        var options = site.Options with { ForwardsWrites = true };
        Disaster disaster;
        List<LogRow> log;
        await using (var lost = await PostgresCluster.StartAsync(options))
        {
            disaster = await LoseAllAsync(site, lost, doCopiesFail: false);
            await using var store = await StoreReader.OpenDatabaseAsync(lost.Database.ConnectionString, lost.Name, default);
            log = await store.Log.ReadAsync(default, default).ToListAsync();
        }

        await using var cluster = await PostgresCluster.StartAsync(options with { Silos = 0 });
        string restore = WithoutWait(await DocumentationPage.ReadBlockAsync(Page, "restore backups --database"));
        string report = await RunAsync(site, Regex.Replace(restore, "'Host=.*'", $"'{cluster.Database.ConnectionString}'"));
        await Task.WhenAll(cluster.AddSiloAsync(), cluster.AddSiloAsync(), cluster.AddSiloAsync());
        await CheckAsync(site, cluster, disaster, log, report);
    }

    private static string WithoutWait(string commands) => commands.Replace("restore backups", "restore backups --wait 0");

    // The commands of the steps, by their numbers.
    private static async Task<Dictionary<int, string>> ReadStepsAsync()
    {
        string page = await File.ReadAllTextAsync(Path.Combine(RepositoryRoot.Path, Page));
        string[] steps = Regex.Split(page, @"(?m)^\*\*(?=\d\. )")[1..];
        Assert.Equal("12345678", string.Concat(steps.Select(static step => step[0])));
        return steps.ToDictionary(
            static step => step[0] - '0', static step => DocumentationPage.BlocksOf(step).FirstOrDefault().Code);
    }

    // If the copies fail at the end, the folders for backups survive.
    private static async Task<Disaster> LoseAllAsync(SecuredSite site, ITestCluster cluster, bool doCopiesFail)
    {
        Assert.Empty(Directory.GetFiles(site.Files.Combine("backups")));
        await using var client = await site.ConnectAsync();
        await new DistributedLock(client, "/locks/held").AcquireAsync();
        await using var load = await DrillLoad.StartAsync(client);
        for (int change = 0; change < 2; change++)
        {
            await load.ContinueAsync(SecuredSite.Interval);
            var leader = cluster.Silos[await cluster.FindLeaderAsync()];
            await leader.KillAsync();
            await cluster.FindLeaderAsync();
            await leader.StartAgainAsync();
        }
        // At another silo than the leader, so that its opening is forwarded.
        await using var session = await cluster.ConnectAsync((await cluster.FindLeaderAsync() + 1) % cluster.Silos.Count);
        if (doCopiesFail)
            File.Move(site.Files.Combine("copy"), site.Files.Combine("missing"));
        await load.ContinueAsync((doCopiesFail ? 3 : 2) * SecuredSite.Interval);
        long timestamp = Stopwatch.GetTimestamp();
        await Task.WhenAll(cluster.Silos.Select(static silo => silo.KillAsync()));
        if (doCopiesFail)
            File.Move(site.Files.Combine("missing"), site.Files.Combine("copy"));
        else
            Directory.Delete(site.Files.Combine("disks"), recursive: true);
        return new Disaster(timestamp, load, new() { SessionId = session.SessionId, Password = session.Password });
    }

    // Only the founder has the first rows, and it can lack the last ones.
    private static List<LogRow> ReadLog(EnsembleCluster ensemble)
    {
        var rows = new List<LogRow>();
        foreach (var silo in ensemble.Silos)
        {
            using var folder = StoredFolder.Open(silo.DataDirectory, default);
            if (folder.ReadTail().Position > rows.Count)
                rows.AddRange(folder.Read(rows.LastOrDefault().AsTail(), default));
        }
        return rows;
    }

    private static ZnodeTree Replay(List<LogRow> log, long zxid)
    {
        var state = CoordinationState.Genesis();
        foreach (var row in log)
        {
            var entries = new BatchReader(row.Body);
            while (entries.TryRead(out var entry) && entry.Header.Zxid <= zxid)
                state.Apply(entry, []);
        }
        Assert.Equal(zxid, state.LastZxid);
        return state.Tree;
    }

    // Equal Stats include equal numbers of children, so the restored tree has no further znodes.
    private static async Task CompareAsync(ZnodeTree original, CoordinationClient client)
    {
        var walk = new ZnodeWalk(original.Find(Encoding.UTF8.GetBytes(DrillLoad.Root))!);
        while (walk.MoveNext())
        {
            string path = Encoding.UTF8.GetString(walk.Current.GetPath());
            var restored = await client.GetDataAsync(path);
            Assert.Equal(walk.Current.Stat, restored.Stat);
            Assert.Equal(walk.Current.Data.ToArray(), restored.Data.ToArray());
            Assert.Equal(original.Acls.ArrayOf(walk.Current.AclId), (await client.GetAclAsync(path)).Entries);
        }
    }

    private static async Task<string> RunAsync(SecuredSite site, string commands)
    {
        var run = await site.RunAsync(commands);
        Assert.True(run.ExitCode == 0, $"{commands}\n{run.Error}");
        return run.Text;
    }

    private async Task CheckAsync(SecuredSite site, ITestCluster restored, Disaster disaster, List<LogRow> log, string report)
    {
        long zxid = Convert.ToInt64(Regex.Match(report, @"up to zxid (\w+)").Groups[1].Value, 16);
        byte[] copies = [.. Directory.GetFiles(site.Files.Combine("backups")).SelectMany(File.ReadAllBytes)];
        Assert.Equal(-1, copies.AsSpan().IndexOf(disaster.Session.Password.AsSpan()));
        await Assert.ThrowsAsync<Raw.SessionExpiredException>(() => restored.ConnectAsync(2, disaster.Session));
        await using var client = await site.ConnectAsync();
        await using var held = await new DistributedLock(client, "/locks/held").TryAcquireAsync(TimeSpan.Zero);
        Assert.True(held?.FencingToken > log[^1].LastZxid);
        await CompareAsync(Replay(log, zxid), client);

        var writes = disaster.Load.Acknowledged;
        long firstLost = writes.Where(write => write.Zxid > zxid).Select(static write => write.Timestamp)
            .Append(disaster.Timestamp).Min();
        var loss = Stopwatch.GetElapsedTime(firstLost, disaster.Timestamp);
        output.WriteLine($"{report}{log.Count} rows were written, and the last {loss.TotalSeconds:0.0} s are lost");
        Assert.InRange(loss, TimeSpan.Zero, 2 * SecuredSite.Interval);
    }

    private sealed record Disaster(long Timestamp, DrillLoad Load, Raw.ConnectParameters Session);
}
