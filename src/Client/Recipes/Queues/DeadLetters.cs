using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Coordination.Client.Recipes;

/// <summary>An element that has used up its attempts.</summary>
/// <param name="Name">The name of its znode.</param>
/// <param name="Data">The data of the element.</param>
/// <param name="Attempts">How often it was taken.</param>
/// <param name="Time">When it became a dead letter, by the server's clock.</param>
/// <param name="Reason">Why its last attempt has failed.</param>
public sealed record DeadLetter(string Name, ReadOnlyMemory<byte> Data, int Attempts, DateTimeOffset Time, string Reason);

/// <summary>The data of the child <c>cause</c> of a dead letter, which itself has the unchanged data of the element.</summary>
internal sealed record DeadLetterCause(string Priority, int Attempts, string Reason);

/// <summary>The dead letters of a <see cref="DistributedQueue"/>. They are below the path of the queue plus <c>-dead</c>, and stay
/// until they are put back or deleted.</summary>
public sealed partial class DeadLetters
{
    internal const string Suffix = "-dead";

    private const string Cause = "cause";
    private const int PageSize = 64;

    private readonly ICoordinationClient _client;
    private readonly string _queue;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="queuePath">The znode of the queue's elements.</param>
    public DeadLetters(ICoordinationClient client, string queuePath)
    {
        ArgumentNullException.ThrowIfNull(client);
        (_client, _queue) = (client, ChrootPath.ToServer(string.Empty, queuePath));
    }

    /// <summary>The parent of their znodes. It exists only while it is needed.</summary>
    public string Path => _queue + Suffix;

    /// <summary>Reads them, oldest first.</summary>
    public async IAsyncEnumerable<DeadLetter> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (await _client.ExistsAsync(Path, cancellationToken).ConfigureAwait(false) is not { NumChildren: > 0 })
            yield break;
        var children = _client.EnumerateChildrenAsync(Path, PageSize, cancellationToken);
        await foreach (var page in children.Where(static child => IsName(child.Name) && child.Stat is not null).Chunk(PageSize)
            .WithCancellation(cancellationToken).ConfigureAwait(false))
        {
            var causes = await Task.WhenAll(page.Select(child => ReadCauseAsync(child.Name, cancellationToken)))
                .ConfigureAwait(false);
            foreach (var (child, cause) in page.Zip(causes))
            {
                yield return new DeadLetter(
                    child.Name, QueueElement.DecodeIfFramed(child.Data ?? default), cause?.Attempts ?? 0,
                    DateTimeOffset.FromUnixTimeMilliseconds(child.Stat!.Value.Ctime), cause?.Reason ?? "");
            }
        }
    }

    /// <summary>Moves a dead letter to the end of its queue, or of its priority. Its attempts count from 1 again.</summary>
    /// <param name="name">The <see cref="DeadLetter.Name"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <returns>False if it does not exist.</returns>
    /// <exception cref="ConnectionLossException">It may have been moved. The call can be repeated.</exception>
    public async Task<bool> PutBackAsync(string name, CancellationToken cancellationToken = default)
    {
        string path = $"{Path}/{name}";
        if (!IsName(name) || await OptionalRead.DataAsync(_client, path, cancellationToken).ConfigureAwait(false) is not { } znode)
            return false;
        var cause = await ReadCauseAsync(name, cancellationToken).ConfigureAwait(false);
        var transaction = _client.BeginTransaction()
            .Create($"{_queue}/{ElementName.Prefix}{cause?.Priority}", znode.Data, CreateOptions.PersistentSequential);
        if (znode.Stat.NumChildren > 0)
            transaction.Delete($"{path}/{Cause}");
        transaction.Delete(path);
        for (int missing = 0; ; missing++)
        {
            try
            {
                await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (TransactionFailedException failure) when (failure.Reason is NoNodeException && missing < Retry.MaxMissing)
            {
                if (failure.Index > 0)
                    return false;
                await _client.EnsurePathAsync(_queue, CreateOptions.Container, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    internal static bool IsName(string name) => Name().IsMatch(name);

    internal static void Add(Transaction transaction, string path, ReadOnlyMemory<byte> encoded, DeadLetterCause cause) =>
        transaction.Create(path, encoded)
            .Create($"{path}/{Cause}", JsonSerializer.SerializeToUtf8Bytes(cause, SchedulingJson.Default.DeadLetterCause));

    // The names of elements repeat after the server has deleted the empty queue, but fencing tokens do not.
    internal string PathOf(long fencingToken) => FormattableString.Invariant($"{Path}/dead-{fencingToken:x16}");

    [GeneratedRegex(@"^dead-[0-9a-f]{16}\z")]
    private static partial Regex Name();

    private async Task<DeadLetterCause?> ReadCauseAsync(string name, CancellationToken cancellationToken) =>
        await OptionalRead.DataAsync(_client, $"{Path}/{name}/{Cause}", cancellationToken).ConfigureAwait(false) is { } znode
        && SchedulingJson.TryParse(znode.Data.Span, SchedulingJson.Default.DeadLetterCause) is { } cause
        && cause.Priority.All(char.IsAsciiHexDigit) ? cause : null;
}
