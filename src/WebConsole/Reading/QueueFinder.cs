using System.Text.RegularExpressions;
using Coordination.Client.Recipes;
using Coordination.Inspection.Trees;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Reading;

/// <summary>Finds the queues of our recipes, Curator and kazoo by the names of their elements.</summary>
/// <remarks>A consumer claims an element with an ephemeral znode of the same name in a folder of its choice. Of several queues with
/// such an element, the claim is attributed to the one whose path is most similar.</remarks>
internal sealed partial class QueueFinder(ICoordinationClient client)
{
    private const int MaxWaitingShown = 10;
    private const int MaxClaims = 1000;
    private const int MaxQueuesPerClaim = 8;
    private const string KazooEntries = "/entries";

    private readonly Dictionary<string, Folder> _folders = [];
    private readonly List<TreeZnode> _claims = [];

    /// <summary>The number of dead letters by the path of their queue.</summary>
    public Dictionary<string, int> DeadLetterCounts { get; } = [];

    /// <summary>Examines the next znode of a scan, and returns it.</summary>
    public TreeZnode Visit(TreeZnode znode)
    {
        if (DeadLetters.IsName(znode.Name) && Paths.Parent(znode.Path)! is var dead
            && dead.EndsWith(DeadLetters.Suffix, StringComparison.Ordinal))
        {
            string queue = dead[..^DeadLetters.Suffix.Length];
            DeadLetterCounts[queue] = DeadLetterCounts.GetValueOrDefault(queue) + 1;
        }
        if (znode.Stat is not { } stat || znode.Depth == 0 || !Element().IsMatch(znode.Name))
            return znode;
        if (stat.EphemeralOwner != 0)
        {
            if (_claims.Count < MaxClaims)
                _claims.Add(znode);
            return znode;
        }
        string parent = Paths.Parent(znode.Path)!;
        if (!_folders.TryGetValue(parent, out var folder))
            _folders[parent] = folder = new Folder(parent);
        if (folder.Count++ < MaxWaitingShown + RecipeReport.MaxParticipants)
            folder.First.Add(znode.Name);
        return znode;
    }

    public async Task<List<Recipe>> ReadAsync(
        Func<string, bool> matches, int max, Func<long, SessionInfo?> sessionOf, CancellationToken cancellationToken)
    {
        await foreach (var (claim, folder) in ReadAhead.SelectAsync(_claims, claim => FindQueueAsync(claim, cancellationToken)))
            folder?.Claims.TryAdd(claim.Name, claim.Stat!.Value);
        var queues = new List<Recipe>();
        foreach (var folder in _folders.Values.Where(folder => matches(folder.Path)).Take(max))
        {
            var names = folder.Claims.Keys.Take(RecipeReport.MaxParticipants)
                .Concat(folder.First.Where(name => !folder.Claims.ContainsKey(name)).Take(MaxWaitingShown));
            var elements = await Task.WhenAll(names.Select(name => ReadElementAsync(folder, name, sessionOf, cancellationToken)));
            bool isKazoo = folder.Path.EndsWith(KazooEntries, StringComparison.Ordinal) && folder.First[0][0] == 'e';
            queues.Add(new Recipe(
                isKazoo ? Paths.Parent(folder.Path)! : folder.Path, "queue", folder.Claims.Count,
                Math.Max(0, folder.Count - folder.Claims.Count), [.. elements.OfType<Participant>()]));
        }
        return queues;
    }

    private async Task<Folder?> FindQueueAsync(TreeZnode claim, CancellationToken cancellationToken)
    {
        foreach (var folder in _folders.Values.OrderByDescending(folder => folder.Path.AsSpan().CommonPrefixLength(claim.Path))
            .Take(MaxQueuesPerClaim))
        {
            if (await PermittedReads.DataAsync(client, Paths.Child(folder.Path, claim.Name), cancellationToken) is not null)
                return folder;
        }
        return null;
    }

    private async Task<Participant?> ReadElementAsync(
        Folder folder, string name, Func<long, SessionInfo?> sessionOf, CancellationToken cancellationToken)
    {
        string path = Paths.Child(folder.Path, name);
        if (await PermittedReads.DataAsync(client, path, cancellationToken) is not { } znode)
            return null;
        bool isClaimed = folder.Claims.TryGetValue(name, out var claim);
        var since = Times.FromUnix((isClaimed ? claim : znode.Stat).Ctime);
        return new Participant(path, isClaimed, since, Participant.Preview(QueueElement.DecodeIfFramed(znode.Data).Span))
        {
            Session = sessionOf(claim.EphemeralOwner),
        };
    }

    // Curator's and our queues, Curator's SimpleDistributedQueue, and kazoo's queues.
    [GeneratedRegex("^(?:queue-.*|qn-|entry-[0-9]{3}-)[0-9]{10}$")]
    private static partial Regex Element();

    private sealed class Folder(string path)
    {
        public string Path => path;

        public int Count { get; set; }

        public List<string> First { get; } = [];

        public Dictionary<string, Stat> Claims { get; } = [];
    }
}
