using Coordination.Inspection.Contenders;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Servers;

namespace Coordination.WebConsole.Reading;

/// <summary>A client that holds something or waits for it, or an element of a queue.</summary>
/// <param name="Znode">Its znode.</param>
/// <param name="IsHolder">Whether the client holds the lock, or a client has claimed the element.</param>
/// <param name="Since">When the znode was created.</param>
/// <param name="Data">The beginning of its data, in which clients name themselves.</param>
public sealed record Participant(string Znode, bool IsHolder, DateTimeOffset Since, string Data)
{
    private const int MaxData = 200;

    /// <summary>Read or write, for a read-write lock.</summary>
    public string? Mode { get; init; }

    /// <summary>Whether the client waits only if it respects the earlier znodes of another recipe.</summary>
    public bool MayHold { get; init; }

    public SessionInfo? Session { get; init; }

    /// <summary>The lock delay of a lost holder, if the client waits only for that.</summary>
    internal TimeSpan AwaitedDelay { get; init; }

    internal static string Preview(ReadOnlySpan<byte> data) =>
        data.Length > MaxData ? Printable.Data(data[..MaxData]) + "…" : Printable.Data(data);
}

/// <summary>A lock, an election, a semaphore or a queue.</summary>
/// <param name="Path">The path that its clients use.</param>
/// <param name="Kind">Lock, read-write lock, semaphore, leader election or queue.</param>
/// <param name="Holders">The number of holders or claimed elements.</param>
/// <param name="Waiting">The number of waiting clients or elements.</param>
/// <param name="Participants">The first holders, then the first others in order.</param>
public sealed record Recipe(string Path, string Kind, int Holders, int Waiting, IReadOnlyList<Participant> Participants);

/// <summary>A path that incompatible recipes use, and what to do about it.</summary>
public sealed record RecipeProblem(string Path, string Text, string Action);

/// <summary>A queue that has dead letters, and their number.</summary>
public sealed record DeadLetterCount(string Path, int Count);

/// <summary>The recipes in a subtree.</summary>
public sealed record RecipeReport(IReadOnlyList<Recipe> Recipes, IReadOnlyList<string> Notes)
{
    internal const int MaxParticipants = 50;

    private const int MaxRecipes = 200;
    private const int MaxProblems = 20;

    /// <summary>The first problems in the subtree, including those of recipes that are not listed.</summary>
    public IReadOnlyList<RecipeProblem> Problems { get; init; } = [];

    /// <summary>The first queues with dead letters.</summary>
    public IReadOnlyList<DeadLetterCount> DeadLetters { get; init; } = [];

    /// <summary>Reads the recipes below the request's znode whose paths contain a text. A queue is never contended.</summary>
    internal static async Task<RecipeReport> ReadAsync(ConsoleRequest request, string search, bool isContendedOnly)
    {
        var client = await request.GetClientAsync();
        var scan = new TreeScan(request);
        var survey = QueueReader.CreateSurvey(client, QueueRecipe.NamesNeeded, request.Token);
        // The scan counts unreadable znodes itself.
        var contenders = await new ContenderReader(client, (root, _) => scan.ReadAsync(root).Select(survey.Visit), static _ => { })
            .ReadAsync(request.Path, request.Token);
        var sessions = await request.Server.ReadSessionsAsync(request, withEphemerals: false);
        var byId = sessions.Sessions.ToDictionary(static session => session.Id);
        var byPath = contenders.ToLookup(static contender => contender.Path);
        List<Recipe> recipes =
        [
            .. byPath.Where(group => Matches(group.Key) && !(isContendedOnly && group.All(static one => one.IsHolder)))
                .Take(MaxRecipes + 1).Select(group => Describe(group.Key, [.. group], SessionOf)),
        ];
        var queues = (await survey.FinishAsync()).FindAll(queue => Matches(queue.Path));
        foreach (var queue in queues.Where(queue => queue.Length > 0 && !isContendedOnly).Take(MaxRecipes + 1))
            recipes.Add(await QueueRecipe.ReadAsync(client, queue, SessionOf, request.Token));
        List<string> notes = [.. scan.Notes, .. recipes.Count > 0 ? sessions.Notes : []];
        if (survey.IsTruncated)
            notes.Add(QueueReader.TruncatedNote);
        if (recipes.Count > MaxRecipes)
            notes.Add($"Only the first {MaxRecipes} are shown. Search for a path to see others.");
        var problems = byPath.Select(static group =>
            RecipeConflict.Describe([.. group]) is var (text, action) ? new RecipeProblem(group.Key, text, action) : null);
        return new RecipeReport([.. recipes.OrderBy(static recipe => recipe.Path, StringComparer.Ordinal).Take(MaxRecipes)], notes)
        {
            Problems = [.. problems.OfType<RecipeProblem>().Take(MaxProblems)],
            DeadLetters =
            [
                .. queues.Where(static queue => queue.DeadLetters > 0).Take(MaxRecipes)
                    .Select(static queue => new DeadLetterCount(queue.Path, queue.DeadLetters)),
            ],
        };

        bool Matches(string path) => path.Contains(search, StringComparison.OrdinalIgnoreCase);

        SessionInfo? SessionOf(long id) =>
            id == 0 ? null : byId.GetValueOrDefault(Ids.Format(id)) ?? new SessionInfo(Ids.Format(id));
    }

    private static Recipe Describe(string path, List<Contender> contenders, Func<long, SessionInfo?> sessionOf)
    {
        bool isReadWrite = contenders.Any(static contender => contender.Kind is RecipeKind.Read or RecipeKind.Write);
        string kind = isReadWrite ? "read-write lock" : contenders[0].Kind switch
        {
            RecipeKind.Latch => "leader election",
            RecipeKind.Semaphore => "semaphore",
            _ => "lock",
        };
        var first = contenders.Where(static (contender, index) => index < MaxParticipants || contender.MayHold);
        var participants = first.Take(2 * MaxParticipants).Select(contender => new Participant(
            contender.Znode, contender.IsHolder, Times.FromUnix(contender.Stat.Ctime), Participant.Preview(contender.Data.Span))
        {
            Mode = !isReadWrite ? null : contender.Kind == RecipeKind.Read ? "read" : "write",
            MayHold = contender.MayHold,
            AwaitedDelay = contender.IsHolder ? TimeSpan.Zero : contender.Delay,
            Session = sessionOf(contender.Session),
        });
        int holders = contenders.Count(static contender => contender.IsHolder);
        return new Recipe(path, kind, holders, contenders.Count - holders, [.. participants]);
    }
}
