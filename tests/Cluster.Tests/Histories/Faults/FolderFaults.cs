using System.Net;
using Coordination.Cluster.Tests.Ensembles;
using Coordination.Cluster.Tests.Histories.Logs;

namespace Coordination.Cluster.Tests.Histories.Faults;

/// <summary>Faults of the data folder of one server. Each waits for a healthy ensemble, because no ensemble survives the loss of a
/// majority of its folders.</summary>
/// <param name="ensemble">Servers with a high <c>--verify-rate</c>.</param>
/// <param name="httpOf">The HTTP address of a server.</param>
internal sealed class FolderFaults(EnsembleCluster ensemble, Func<int, IPEndPoint> httpOf)
{
    private const int SectorLength = 512;

    // A running server does not read some pages again, so their damage shows only at a later start. If the file `member` is damaged
    // too by then, the server cannot repair itself, as docs/operate/ensemble.md says.
    private readonly HashSet<int> _mayHaveHiddenDamage = [];

    public LogArchive Archive { get; } = new(ensemble);

    /// <summary>Damages a random place in a random file, and waits until all servers are healthy again.</summary>
    public async Task DamageAsync(int victim, FaultLog faultLog, Random random)
    {
        var silo = await PrepareAsync(victim);
        string state = random.GetItems(["running", "running", "killed", "stopped"], 1)[0];
        long? before = state == "running" ? await ReadMetricAsync(victim, "repairs_total") : 0;
        if (state != "running")
            await (state == "killed" ? silo.KillAsync() : silo.TerminateAsync(Wait.Timeout));
        string[] spared = _mayHaveHiddenDamage.Contains(victim) ? ["lock", "member"] : ["lock"];
        string damage = $"({Damage(silo.DataDirectory, spared, random)} of server {victim + 1})";
        faultLog.Fault($"damage of a {state} server", damage);
        if (state != "running")
            silo.LaunchAgain();
        await WaitUntilVerifiedAsync(victim, damage);
        await ensemble.HealthyRolesAsync(0);
        if (state == "running")
            _mayHaveHiddenDamage.Add(victim);
        else
            _mayHaveHiddenDamage.Remove(victim);
        if (await ReadMetricAsync(victim, "repairs_total") > before)
            faultLog.Fault("damage that needed a repair", damage);
    }

    /// <summary>Starts a server from a copy of its folder that lacks some writes, and waits until all are healthy again.</summary>
    public async Task RestoreOldCopyAsync(int victim, FaultLog faultLog)
    {
        var silo = await PrepareAsync(victim);
        string copy = Directory.CreateDirectory(ensemble.PathOf("copy")).FullName;
        await silo.KillAsync();
        DataFiles.Copy(silo.DataDirectory, copy);
        await silo.StartAgainAsync();
        await ensemble.HealthyRolesAsync(0);
        await silo.KillAsync();
        faultLog.Fault("old copy of a folder", $"at server {victim + 1}");
        Directory.Delete(silo.DataDirectory, recursive: true);
        Directory.Move(copy, silo.DataDirectory);
        await silo.StartAgainAsync();
        await ensemble.HealthyRolesAsync(0);
    }

    /// <summary>Starts a server with an empty folder, which needs <c>--auto-replace</c>. Other faults can hit its repair.</summary>
    public async Task LoseAsync(int victim, FaultLog faultLog)
    {
        var silo = await PrepareAsync(victim);
        faultLog.Fault("folder lost", $"at server {victim + 1}");
        await silo.KillAsync();
        Directory.Delete(silo.DataDirectory, recursive: true);
        silo.LaunchAgain();
    }

    private static string Damage(string folder, string[] spared, Random random)
    {
        while (true)
        {
            string[] files = [.. Directory.GetFiles(folder).Where(file => !spared.Contains(Path.GetFileName(file))).Order()];
            files = [.. files, DataFiles.Bounds(folder), .. DataFiles.Segments(folder)];
            // Most of a WAL and of its index is never read again, so the other files are chosen more often.
            if (random.Next(2) == 0)
                files = Array.FindAll(files, static file => Path.GetExtension(file) is ".db" or ".segment");
            string path = files[random.Next(files.Length)];
            using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete);
            long length = RandomAccess.GetLength(file);
            if (length == 0)
                continue;
            long place = random.NextInt64(length);
            string kind = random.GetItems(["a bit", "a zeroed sector", "a random sector"], 1)[0];
            place -= kind == "a bit" ? 0 : place % SectorLength;
            byte[] bytes = new byte[kind == "a bit" ? 1 : Math.Min(SectorLength, length - place)];
            if (kind == "a random sector")
                random.NextBytes(bytes);
            else if (kind == "a bit" && RandomAccess.Read(file, bytes, place) == 1)
                bytes[0] ^= (byte)(1 << random.Next(8));
            RandomAccess.Write(file, bytes, place);
            return $"{kind} at {place} of {length} in {Path.GetFileName(path)}";
        }
    }

    private async Task<SiloProcess> PrepareAsync(int victim)
    {
        await ensemble.HealthyRolesAsync(0);
        await Archive.SaveAsync();
        return ensemble.Silos[victim];
    }

    // Many places of a file are unused. The second pass has begun after the damage, and has found none or follows the repair.
    private async Task WaitUntilVerifiedAsync(int silo, string damage)
    {
        long? first = null;
        await Wait.UntilAsync(
            async () =>
            {
                Assert.False(ensemble.Silos.Any(static each => each.HasExited), $"an exit after damage {damage}{ensemble.Output}");
                long? passes = await ReadMetricAsync(silo, "verifications_total");
                return passes >= (first ??= passes) + 2 && await ReadMetricAsync(silo, "damaged") == 0;
            },
            () => $"no repair of damage {damage}{ensemble.Output}");
    }

    private Task<long?> ReadMetricAsync(int silo, string name) => HealthPages.ReadMetricAsync(httpOf(silo), $"ensemble_{name}");
}
