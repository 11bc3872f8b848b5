using System.Text.RegularExpressions;

namespace Coordination.Storage.Backups.Changes;

/// <summary>The backups and change files of one service in a folder, from all of its leaders and perhaps from its copies.</summary>
/// <remarks>Only the service is taken from the names. The order and the history follow from the contents.</remarks>
internal sealed partial class BackupCatalog
{
    private const int MaxListed = 10;

    private static readonly TimeSpan _maxClockDifference = TimeSpan.FromMinutes(1);

    // Where any file begins or ends.
    private readonly SortedSet<long> _bounds = [];

    private BackupCatalog(string service) => Service = service;

    public string Service { get; }

    /// <summary>The files that are not known to be damaged or lost, ordered by their ends.</summary>
    public List<CatalogFile> Files { get; private set; } = [];

    /// <summary>A message for each damaged file.</summary>
    public List<string> Damage { get; } = [];

    /// <summary>The cluster and the id in the name of a scheduled file. Any other file counts as a service of its own.</summary>
    public static string ServiceOf(string file)
    {
        string name = Path.GetFileName(file);
        return ScheduledName().Match(name) is { Success: true } match ? match.Result("${cluster}${id}") : name;
    }

    /// <summary>Reads the files of the service with a name or an id. For null, the folder must have only one.</summary>
    /// <exception cref="InvalidBackupException">Not exactly one service matches.</exception>
    public static async Task<BackupCatalog> ReadAsync(string folder, string? service, CancellationToken cancellationToken)
    {
        var paths = ChooseService(folder, service);
        var catalog = new BackupCatalog(paths.Key);
        foreach (string path in paths)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                catalog.Files.Add(await CatalogFile.ReadAsync(path, cancellationToken));
            }
            catch (InvalidBackupException e)
            {
                catalog.Damage.Add(e.Message);
            }
        }
        catalog.SortFiles();
        var bounds = catalog._bounds;
        bounds.UnionWith(catalog.Files.SelectMany(static file => file.Checksums.Keys));
        var overlapping = catalog.Files.Where(file => bounds.GetViewBetween(file.From.Position, file.To.Position).Count > 2);
        await catalog.VerifyAsync(overlapping, cancellationToken);
        return catalog;
    }

    /// <summary>Reads the headers of the files of all services in a folder, as far as they are readable.</summary>
    public static async Task<List<CatalogFile>> ReadHeadersAsync(string folder, CancellationToken cancellationToken)
    {
        var files = new List<CatalogFile>();
        var options = new EnumerationOptions { IgnoreInaccessible = true, AttributesToSkip = 0 };
        foreach (var file in new DirectoryInfo(folder).EnumerateFiles("*", options).Where(static file => IsOfBackup(file.Name)))
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                // Opening a pipe would wait for its writer.
                if ((file.ResolveLinkTarget(returnFinalTarget: true) as FileInfo ?? file).Length > 0)
                    files.Add(await CatalogFile.ReadAsync(file.FullName, cancellationToken));
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                // If the restore needs this file, it reports the failure.
            }
        }
        return files;
    }

    /// <summary>Reads files to their ends, and moves the damaged ones to <see cref="Damage"/>.</summary>
    /// <returns>Whether all are intact.</returns>
    public async Task<bool> VerifyAsync(IEnumerable<CatalogFile> files, CancellationToken cancellationToken)
    {
        int known = Damage.Count;
        foreach (var file in files.ToList())
        {
            try
            {
                await file.VerifyAsync(_bounds, cancellationToken);
            }
            catch (InvalidBackupException e)
            {
                Damage.Add(e.Message);
                Files.Remove(file);
            }
        }
        return Damage.Count == known;
    }

    /// <summary>Lists the places at which no file has the next rows.</summary>
    public IEnumerable<(CatalogFile Before, CatalogFile After)> FindGaps()
    {
        CatalogFile? furthest = null;
        foreach (var file in Files.OrderBy(static file => file.From.Position))
        {
            if (furthest is not null && furthest.To.Position < file.From.Position)
                yield return (furthest, file);
            if (furthest is null || furthest.To.Position < file.To.Position)
                furthest = file;
        }
    }

    /// <summary>Leaves only the files of one history: without those that a failover of the database has lost.</summary>
    /// <param name="now">A later time is known to be wrong, and so says nothing about the history.</param>
    /// <param name="warn">Receives a message for each such loss, and if such a time would otherwise show a fork.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <exception cref="InvalidBackupException">Two other files contradict each other.</exception>
    public void KeepOneHistory(DateTimeOffset now, Action<string> warn, CancellationToken cancellationToken)
    {
        var all = Files;
        List<string> losses = [];
        Files = FailoverSearch.RemoveLost(all, losses.Add, cancellationToken);
        SortFiles();
        foreach (var (before, _) in FindGaps().Where(gap => gap.Before.Time > now && GoesBack(gap.Before, gap.After)))
            warn($"ignoring the time of {before}, which is in the future: a clock was wrong");
        if (FindFork(now) is not { } fork)
        {
            losses.ForEach(warn);
            return;
        }
        // If a copy has written some of the files, those that seem lost can be the original's.
        Files = all;
        var continued = Files.SelectMany(static file => file.Checksums.Where(known => known.Key < file.To.Position)).ToHashSet();
        var ends = Files.Where(file => file.To.Position >= fork && !continued.Contains(new(file.To.Position, file.To.Checksum)))
            .DistinctBy(static file => file.To).OrderByDescending(static file => file.Time);
        throw new InvalidBackupException(
            $"the files of {Service} have a fork: a copy of the service has written some, the service has gone back in time, "
            + "or its clock was wrong. "
            + "A later zxid or time does not identify the original: look for these names in the --backup-dir of its servers, or "
            + "restore each history and compare the data. "
            + $"Choose the end of one history with --last FILE:{List(ends.Select(static file => file.ToString()))}");
    }

    private void SortFiles() =>
        Files.Sort(static (one, other) => (one.To.Position, one.Time).CompareTo((other.To.Position, other.Time)));

    // Returns the first position at which two files contradict each other.
    private long? FindFork(DateTimeOffset now)
    {
        var contradictions = Files.SelectMany(static file => file.Checksums).Distinct().CountBy(static known => known.Key)
            .Where(static position => position.Value > 1).Select(static position => position.Key);
        // No checksum spans a gap. But within one history, zxids and times rise with the positions.
        var reversals = FindGaps()
            .Where(gap => gap.After.From.LastZxid <= gap.Before.To.LastZxid || GoesBack(FindCredible(gap.Before), gap.After))
            .Select(static gap => gap.Before.To.Position);
        return contradictions.Concat(reversals).Min(static position => (long?)position);

        CatalogFile? FindCredible(CatalogFile last) =>
            Files.FindLast(file => file.Time <= now && file.To.Position <= last.To.Position);
    }

    private static bool GoesBack(CatalogFile? before, CatalogFile after) => before?.Time - after.Time > _maxClockDifference;

    private static bool IsOfBackup(string file) => Path.GetExtension(file) is BackupFolder.Suffix or ChangeHeader.Suffix;

    private static IGrouping<string, string> ChooseService(string folder, string? service)
    {
        var all = Directory.EnumerateFiles(folder).Where(IsOfBackup)
            .OrderDescending(StringComparer.Ordinal).GroupBy(ServiceOf).ToList();
        if (all.Count == 0)
            throw new InvalidBackupException($"{folder} has no file that ends with {BackupFolder.Suffix}");
        if (all.Find(one => one.Key == service) is { } named)
            return named;
        var matching = all.FindAll(one => service is null || one.Key.EndsWith($"-{service}", StringComparison.Ordinal));
        if (matching is [var only])
            return only;
        string problem = matching.Count == 0 ? $"no files of the service {service}" : $"the files of {matching.Count} services";
        var lines = all.Select(static one => $"{one.Key} (files: {one.Count()}; the latest: {Path.GetFileName(one.First())})");
        throw new InvalidBackupException($"{folder} has {problem}. Choose one with --service NAME:{List(lines)}");
    }

    private static string List(IEnumerable<string> lines) =>
        string.Concat(lines.Take(MaxListed + 1).Select(static (line, index) => index < MaxListed ? $"\n  {line}" : "\n  and more"));

    // Earlier versions wrote no id.
    [GeneratedRegex("^(?<cluster>.+)-[0-9]{8}T[0-9]{6}Z(?<id>-[0-9a-f]{8})?[-.]")]
    private static partial Regex ScheduledName();
}
