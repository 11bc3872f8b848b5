using System.Runtime.CompilerServices;
using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Inspection.Scheduling;

/// <summary>Puts dead letters back or deletes them, for an operator in the tool or the console.</summary>
/// <param name="Letters">The dead letters of the queue.</param>
/// <param name="Names">The chosen ones.</param>
/// <param name="Deletes">Whether they are deleted instead of put back.</param>
internal sealed record DeadLetterCommand(DeadLetters Letters, IReadOnlyList<string> Names, bool Deletes)
{
    /// <summary>The name that stands for all dead letters.</summary>
    public const string All = "all";

    private const int NamesPerStep = 64;

    /// <summary>Whether the names are those of all dead letters. Another client may remove some of them meanwhile.</summary>
    public bool IsForAll { get; private init; }

    /// <summary>Checks that a path is that of a queue, so that a typing error does not look like a queue without dead
    /// letters.</summary>
    /// <exception cref="OperationException">The path is not that of a queue's elements.</exception>
    public static async Task<DeadLetters> FindAsync(ICoordinationClient client, string path, CancellationToken cancellationToken)
    {
        var letters = new DeadLetters(client, path);
        if (await client.ExistsAsync(letters.Path, cancellationToken) is not null)
            return letters;
        if (await client.ExistsAsync(path, cancellationToken) is not { } stat)
        {
            string hosted = $"/queues{path}/queue";
            throw new OperationException(
                FailureKind.NotFound, $"{path} does not exist{(await IsQueueAsync(hosted) ? $"; try {hosted}" : "")}");
        }
        string? other = path.EndsWith(DeadLetters.Suffix, StringComparison.Ordinal) ? path[..^DeadLetters.Suffix.Length]
            : stat.NumChildren > 0 && await IsQueueAsync(Paths.Child(path, "queue")) ? Paths.Child(path, "queue")
            : null;
        return other is null ? letters
            : throw new OperationException(FailureKind.NotFound, $"{path} is not the path of a queue's elements; try {other}");

        async Task<bool> IsQueueAsync(string queue) => await client.ExistsAsync(queue, cancellationToken) is not null
            || await client.ExistsAsync(queue + DeadLetters.Suffix, cancellationToken) is not null;
    }

    /// <summary>Resolves <see cref="All"/>. The names are read first, because an element that fails again gets a new one.</summary>
    public static async Task<DeadLetterCommand> PlanAsync(
        DeadLetters letters, IReadOnlyList<string> names, bool deletes, CancellationToken cancellationToken) => names.Contains(All)
        ? new(letters, await letters.ListAsync(cancellationToken), deletes) { IsForAll = true }
        : new(letters, names, deletes);

    /// <summary>Removes the dead letters in steps.</summary>
    /// <param name="around">Runs each step with its names, for example to audit it; null to only run it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>The names of those that existed.</returns>
    public async IAsyncEnumerable<string> RunAsync(
        Func<string[], Func<Task<IReadOnlyList<string>>>, Task<IReadOnlyList<string>>>? around,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (string[] step in Names.Chunk(NamesPerStep))
        {
            foreach (string name in await (around?.Invoke(step, RemoveAsync) ?? RemoveAsync()))
                yield return name;

            Task<IReadOnlyList<string>> RemoveAsync() =>
                Deletes ? Letters.DeleteManyAsync(step, cancellationToken) : Letters.PutBackManyAsync(step, cancellationToken);
        }
    }

    /// <returns>The error for a named dead letter that did not exist; null if there is none.</returns>
    public OperationException? FindMissing(IEnumerable<string> removed) =>
        !IsForAll && Names.Except(removed).FirstOrDefault() is { } missing
            ? new OperationException(FailureKind.NotFound, $"{Letters.Path} has no dead letter '{missing}'")
            : null;
}
