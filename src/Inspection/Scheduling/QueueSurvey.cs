using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;
using Coordination.Protocol;

namespace Coordination.Inspection.Scheduling;

/// <summary>Finds the queues of our recipes, Curator and kazoo in a walk of the tree, by the names of their elements, and computes
/// their states. Silos, the console and the tool all use it.</summary>
/// <remarks>Any client can write these znodes, so their number and the length of their paths are limited here.</remarks>
/// <param name="now">The present.</param>
/// <param name="readStat">Returns null for a znode that cannot be read.</param>
/// <param name="readData">Returns no bytes for such a znode.</param>
internal sealed partial class QueueSurvey(
    DateTimeOffset now, Func<string, Task<Stat?>> readStat, Func<string, Task<ReadOnlyMemory<byte>>> readData)
{
    public const int MaxPathLength = 1024;
    public const int MaxQueues = 10_000;
    public const int MaxClaims = 20_000;

    private const int MaxCharacters = 4_000_000;
    private const int Neighbours = 4;
    private const string HostedClaims = "/claims";
    private const string HostedQueue = "/queue";
    private const string KazooClaims = "/taken";
    private const string KazooQueue = "/entries";

    private readonly long _now = now.ToUnixTimeMilliseconds();
    private readonly Dictionary<string, QueueState> _queues = [];
    private readonly List<Claim> _claims = [];
    // The total length of the paths in _queues and _claims.
    private int _characters;

    public static TimeSpan OverdueAfter { get; } = TimeSpan.FromMinutes(15);

    /// <summary>Whether there were too many queues or claims.</summary>
    public bool IsTruncated { get; private set; }

    /// <summary>How many names of elements each state gets.</summary>
    public int KeptNames { get; init; }

    /// <summary>Whether the survey can have a use for a znode with this name.</summary>
    public static bool MayConcern(ReadOnlySpan<byte> name) =>
        name.StartsWith("queue-"u8) || name.StartsWith("dead-"u8) || name.StartsWith("qn-"u8) || name.StartsWith("entry-"u8);

    /// <summary>Examines the next znode of a scan, and returns it.</summary>
    public TreeZnode Visit(TreeZnode znode)
    {
        if (znode.Depth > 0)
            Visit(Paths.Parent(znode.Path)!, znode.Name, znode.Stat);
        return znode;
    }

    /// <summary>Examines a znode. One that cannot be read has no Stat.</summary>
    public void Visit(string parent, string name, Stat? stat)
    {
        if (parent.Length + 1 + name.Length > MaxPathLength)
            return;
        if (parent.EndsWith(DeadLetters.Suffix, StringComparison.Ordinal) && DeadLetters.IsName(name))
            Find(parent[..^DeadLetters.Suffix.Length])?.DeadLetters += 1;
        if (stat is not { } known || !(ElementName.IsName(name) || ForeignElement().IsMatch(name)))
            return;
        if (known.EphemeralOwner == 0)
            AddElement(parent, name, known);
        else
            AddClaim(parent, name, known);
    }

    /// <summary>Attributes the claims to their queues, and returns these in the order of their paths.</summary>
    public async Task<List<QueueState>> FinishAsync()
    {
        string[] paths = [.. _queues.Keys.Order(StringComparer.Ordinal)];
        await foreach (var (claim, result) in ReadAhead.SelectAsync(_claims, claim => ExamineAsync(claim, paths)))
        {
            if (result is not var (queue, age, hangs))
                continue;
            queue.Claimed++;
            if (KeptNames > 0)
                queue.Claims.TryAdd(claim.Name, claim.Stat);
            if (hangs)
                queue.Hanging++;
            if (age >= OverdueAfter && queue.Overdue > 0)
                queue.Overdue--;
        }
        return [.. _queues.Values.OrderBy(static queue => queue.Path, StringComparer.Ordinal)];
    }

    // Curator's SimpleDistributedQueue, and kazoo's queues.
    [GeneratedRegex(@"^(?:qn-|entry-[0-9]{3}-)(?:[0-9]{10}|-[0-9]{9,10})\z")]
    private static partial Regex ForeignElement();

    private static string? ReplaceEnd(string path, string end, string replacement) =>
        path.EndsWith(end, StringComparison.Ordinal) ? path[..^end.Length] + replacement : null;

    private static void DetectLayout(QueueState queue, string element)
    {
        if (element.StartsWith("entry-", StringComparison.Ordinal) && queue.Folder.EndsWith(KazooQueue, StringComparison.Ordinal))
            queue.Path = Paths.Parent(queue.Folder)!;
        else
            queue.IsSimple = !ElementName.IsName(element);
    }

    private void AddClaim(string parent, string name, Stat stat)
    {
        if (_claims.Count == MaxClaims || _characters >= MaxCharacters)
        {
            IsTruncated = true;
            return;
        }
        _claims.Add(new Claim(parent, name, stat));
        _characters += parent.Length + 1 + name.Length;
    }

    private void AddElement(string parent, string name, Stat stat)
    {
        if (Find(parent) is not { } queue)
            return;
        if (queue.Length == 0)
            DetectLayout(queue, name);
        if (queue.Length < KeptNames)
            queue.FirstNames.Add(name);
        var age = Since(ElementName.DueSince(name, stat.Ctime));
        queue.Length++;
        if (ElementName.AttemptsOf(name) > 0)
            queue.Retrying++;
        if (age >= OverdueAfter)
            queue.Overdue++;
        if (age > queue.OldestAge)
            queue.OldestAge = age;
    }

    private QueueState? Find(string path)
    {
        if (path is [_, .., '/'])
            return null;
        if (_queues.TryGetValue(path, out var queue))
            return queue;
        if (_queues.Count == MaxQueues || _characters >= MaxCharacters)
        {
            IsTruncated = true;
            return null;
        }
        queue = new QueueState(path);
        _queues.Add(path, queue);
        _characters += path.Length;
        return queue;
    }

    private TimeSpan Since(long time) => TimeSpan.FromMilliseconds(_now - Math.Clamp(time, 0, _now));

    private async Task<(QueueState Queue, TimeSpan ElementAge, bool Hangs)?> ExamineAsync(Claim claim, string[] paths)
    {
        foreach (string path in CandidatesFor(claim.Parent, paths))
        {
            if (await readStat(Paths.Child(path, claim.Name)) is not { } element || element.Czxid > claim.Stat.Czxid)
                continue;
            var age = Since(claim.Stat.Ctime);
            bool hangs = age >= ClaimData.HangsAfter
                && age > ClaimData.TimeLimitOf((await readData(Paths.Child(claim.Parent, claim.Name))).Span);
            return (_queues[path], Since(ElementName.DueSince(claim.Name, element.Ctime)), hangs);
        }
        return null;
    }

    // A claim has the name of its element, but nothing names its queue. The most similar paths are neighbours in their order.
    private IEnumerable<string> CandidatesFor(string claims, string[] paths)
    {
        string? sibling = ReplaceEnd(claims, HostedClaims, HostedQueue) ?? ReplaceEnd(claims, KazooClaims, KazooQueue);
        if (sibling is not null && _queues.ContainsKey(sibling))
            return [sibling];
        int index = Array.BinarySearch(paths, claims, StringComparer.Ordinal);
        return paths.Skip((index < 0 ? ~index : index) - Neighbours).Take(2 * Neighbours)
            .OrderByDescending(path => path.AsSpan().CommonPrefixLength(claims));
    }

    private sealed record Claim(string Parent, string Name, Stat Stat);
}
