using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>An element that has used up its attempts, or has failed permanently.</summary>
/// <param name="Name">The name of its znode.</param>
/// <param name="Data">The data of the element.</param>
/// <param name="Attempts">How often it was taken.</param>
/// <param name="Time">When it became a dead letter, by the server's clock.</param>
/// <param name="Reason">Why its last attempt has failed.</param>
public sealed record DeadLetter(string Name, ReadOnlyMemory<byte> Data, int Attempts, DateTimeOffset Time, string Reason)
{
    /// <summary>The <see cref="QueueItem.Id"/> of the element.</summary>
    public Guid Id { get; init; }
}

/// <summary>The data of the child <c>cause</c> of a dead letter, which itself has the unchanged data of the element.</summary>
internal sealed record DeadLetterCause(string Priority, int Attempts, string Reason, Guid? Id = null);

/// <summary>The dead letters of a <see cref="DistributedQueue"/>. They are below the path of the queue plus <c>-dead</c>, and stay
/// until they are put back or deleted.</summary>
public sealed partial class DeadLetters
{
    internal const string Suffix = "-dead";
    internal const string Cause = "cause";

    private const int MaxPageSize = 1000;
    private const int PageSize = 64;

    private readonly ICoordinationClient _client;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="queuePath">The znode of the queue's elements.</param>
    public DeadLetters(ICoordinationClient client, string queuePath)
    {
        ArgumentNullException.ThrowIfNull(client);
        _client = client;
        QueuePath = ChrootPath.ToServer(string.Empty, queuePath);
    }

    /// <summary>The parent of their znodes. It exists only while it is needed.</summary>
    public string Path => QueuePath + Suffix;

    internal string QueuePath { get; }

    /// <summary>Reads them, oldest first.</summary>
    public IAsyncEnumerable<DeadLetter> ReadAsync(CancellationToken cancellationToken = default) =>
        ReadAfterAsync("", int.MaxValue, cancellationToken);

    /// <summary>Reads a page of them, oldest first. A page with fewer than <paramref name="count"/> is the last.</summary>
    /// <param name="after">The last name of the previous page, which need not exist any more; null for the first page.</param>
    /// <param name="count">The size of the page, from 1 to 1,000.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<IReadOnlyList<DeadLetter>> ReadPageAsync(
        string? after, int count, CancellationToken cancellationToken = default)
    {
        SchedulingRules.CheckRange(count, 1, MaxPageSize, nameof(count));
        return await ReadAfterAsync(after ?? "", count, cancellationToken).ToListAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Moves a dead letter to the end of its queue, or of its priority. Its attempts count from 1 again.</summary>
    /// <param name="name">The <see cref="DeadLetter.Name"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if it does not exist.</returns>
    /// <exception cref="ConnectionLossException">It may have been moved. The call can be repeated.</exception>
    public async Task<bool> PutBackAsync(string name, CancellationToken cancellationToken = default) =>
        (await PutBackManyAsync([name], cancellationToken).ConfigureAwait(false)).Count > 0;

    /// <summary>Puts dead letters back in the given order, as <see cref="PutBackAsync"/> does.</summary>
    /// <returns>The names of those that existed.</returns>
    /// <exception cref="CoordinationException">Some may have been moved. The call can be repeated.</exception>
    public Task<IReadOnlyList<string>> PutBackManyAsync(IEnumerable<string> names, CancellationToken cancellationToken = default) =>
        new DeadLetterRemoval(_client, this, putsBack: true).RunAsync(names, cancellationToken);

    /// <summary>Puts all present dead letters back, oldest first. One that fails again meanwhile stays a dead letter.</summary>
    /// <returns>Their names.</returns>
    /// <exception cref="CoordinationException">Some may have been moved. The call can be repeated.</exception>
    public async Task<IReadOnlyList<string>> PutBackAllAsync(CancellationToken cancellationToken = default) =>
        await PutBackManyAsync(await ListAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);

    /// <summary>Deletes dead letters.</summary>
    /// <returns>The names of those that existed.</returns>
    /// <exception cref="CoordinationException">Some may have been deleted. The call can be repeated.</exception>
    public Task<IReadOnlyList<string>> DeleteManyAsync(IEnumerable<string> names, CancellationToken cancellationToken = default) =>
        new DeadLetterRemoval(_client, this, putsBack: false).RunAsync(names, cancellationToken);

    /// <summary>Deletes all present dead letters.</summary>
    /// <returns>Their names.</returns>
    /// <exception cref="CoordinationException">Some may have been deleted. The call can be repeated.</exception>
    public async Task<IReadOnlyList<string>> DeleteAllAsync(CancellationToken cancellationToken = default) =>
        await DeleteManyAsync(await ListAsync(cancellationToken).ConfigureAwait(false), cancellationToken).ConfigureAwait(false);

    internal static bool IsName(string name) => Name().IsMatch(name);

    internal static void Add(Transaction transaction, string path, ReadOnlyMemory<byte> encoded, DeadLetterCause cause) =>
        transaction.Create(path, encoded)
            .Create($"{path}/{Cause}", JsonSerializer.SerializeToUtf8Bytes(cause, SchedulingJson.Default.DeadLetterCause));

    // The names of elements repeat after the server has deleted the empty queue, but fencing tokens do not.
    internal string PathOf(long fencingToken) => FormattableString.Invariant($"{Path}/dead-{fencingToken:x16}");

    // The cause of a stored dead letter can lack the id.
    internal Guid IdOf(string name, Stat stat, DeadLetterCause? cause) =>
        cause?.Id ?? ElementId.Of(_client, $"{Path}/{name}", stat);

    internal ValueTask<List<string>> ListAsync(CancellationToken cancellationToken) =>
        ReadZnodesAsync("", cancellationToken).Select(static child => child.Name).ToListAsync(cancellationToken);

    internal async IAsyncEnumerable<DeadLetter> ReadAfterAsync(
        string after, int count, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await foreach (var page in ReadZnodesAsync(after, cancellationToken).Take(count).Chunk(PageSize).ConfigureAwait(false))
        {
            var causes = await Task.WhenAll(page.Select(child => ReadCauseAsync(child.Name, cancellationToken)))
                .ConfigureAwait(false);
            foreach (var (child, cause) in page.Zip(causes))
            {
                var stat = child.Stat!.Value;
                yield return new DeadLetter(
                    child.Name, QueueElement.DecodeIfFramed(child.Data ?? default), cause?.Attempts ?? 0,
                    DateTimeOffset.FromUnixTimeMilliseconds(stat.Ctime), cause?.Reason ?? "")
                {
                    Id = IdOf(child.Name, stat, cause),
                };
            }
        }
    }

    internal async Task<DeadLetterCause?> ReadCauseAsync(string name, CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(_client, $"{Path}/{name}/{Cause}", cancellationToken).ConfigureAwait(false) is { } znode
        && SchedulingJson.TryParse(znode.Data.Span, SchedulingJson.Default.DeadLetterCause) is { } cause
        && ElementName.IsPriority(cause.Priority) ? cause : null;

    [GeneratedRegex(@"^dead-[0-9a-f]{16}\z")]
    private static partial Regex Name();

    private async IAsyncEnumerable<ZnodeChild> ReadZnodesAsync(
        string after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (await _client.ExistsAsync(Path, cancellationToken).ConfigureAwait(false) is not { NumChildren: > 0 })
            yield break;
        // The interface of the client has no pages that begin after a name.
        var children = _client is CoordinationClient own
            ? own.EnumerateChildrenAfterAsync(Path, after, PageSize, cancellationToken)
            : _client.EnumerateChildrenAsync(Path, PageSize, cancellationToken);
        await foreach (var child in children.ConfigureAwait(false))
        {
            if (IsName(child.Name) && child.Stat is not null && string.CompareOrdinal(child.Name, after) > 0)
                yield return child;
        }
    }
}
