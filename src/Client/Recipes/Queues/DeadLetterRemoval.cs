using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Deletes dead letters or moves them to their queue, several in each transaction.</summary>
internal sealed class DeadLetterRemoval(ICoordinationClient client, DeadLetters letters, bool putsBack)
{
    private const int MaxLetters = 64;

    // Half of the largest request. A larger letter has a transaction of its own.
    private const int MaxBytes = 500_000;

    /// <returns>The names of those that existed.</returns>
    internal async Task<IReadOnlyList<string>> RunAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(names);
        var removed = new List<string>();
        foreach (string[] chunk in names.Where(DeadLetters.IsName).Distinct().Chunk(MaxLetters))
        {
            var found = await Task.WhenAll(chunk.Select(name => ReadAsync(name, cancellationToken))).ConfigureAwait(false);
            foreach (var batch in Split(found.OfType<Letter>()))
            {
                await CommitAsync(batch, cancellationToken).ConfigureAwait(false);
                removed.AddRange(batch.Select(static letter => letter.Name));
            }
        }
        return removed;
    }

    private static IEnumerable<List<Letter>> Split(IEnumerable<Letter> found)
    {
        var batch = new List<Letter>();
        foreach (var letter in found)
        {
            if (batch.Count > 0 && batch.Append(letter).Sum(static one => one.Data.Length) > MaxBytes)
            {
                yield return batch;
                batch = [];
            }
            batch.Add(letter);
        }
        yield return batch;
    }

    private async Task<Letter?> ReadAsync(string name, CancellationToken cancellationToken)
    {
        string path = $"{letters.Path}/{name}";
        if (await OptionalRead.DataAsync(client, path, cancellationToken).ConfigureAwait(false) is not { } znode)
            return null;
        if (!putsBack)
            return new Letter(name, path, default, znode.Stat, null, []);
        var cause = await letters.ReadCauseAsync(name, cancellationToken).ConfigureAwait(false);
        try
        {
            var acl = await DerivedAcl.CopyAsync(client, path, cancellationToken).ConfigureAwait(false);
            // An open letter can be older than the protection of its queue. The operator's default would exclude the application.
            if (DerivedAcl.IsOpen(acl) && !DerivedAcl.HasDefault(client))
                acl = AclDefaults.Unset;
            return new Letter(name, path, znode.Data, znode.Stat, cause, acl);
        }
        catch (NoNodeException)
        {
            return null;
        }
    }

    /// <summary>Commits a batch, and drops those letters from it that another client has removed first.</summary>
    private async Task CommitAsync(List<Letter> batch, CancellationToken cancellationToken)
    {
        for (int missing = 0; batch.Count > 0;)
        {
            var transaction = client.BeginTransaction();
            if (putsBack)
                await AddElementsAsync(transaction, batch, cancellationToken).ConfigureAwait(false);
            int firstDeletion = transaction.Count;
            foreach (var letter in batch)
            {
                if (letter.Stat.NumChildren > 0)
                    transaction.Delete($"{letter.Path}/{DeadLetters.Cause}");
                transaction.Delete(letter.Path);
            }
            try
            {
                await RecipeCreate.CommitAsync(transaction, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (TransactionFailedException failure) when (failure.Reason is NoNodeException && failure.Index >= firstDeletion)
            {
                string path = transaction.Operations[failure.Index].Path;
                batch.RemoveAll(letter => path.StartsWith(letter.Path, StringComparison.Ordinal));
            }
            catch (TransactionFailedException failure) when (
                failure.Reason is NoNodeException or LockLostException && missing < Retry.MaxMissing)
            {
                missing++;
                var container = CreateOptions.Container with { Acl = batch[0].Acl };
                await RecipeCreate.EnsurePathAsync(client, letters.QueuePath, container, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    private async Task AddElementsAsync(Transaction transaction, List<Letter> batch, CancellationToken cancellationToken)
    {
        var queue = await client.ExistsAsync(letters.QueuePath, cancellationToken).ConfigureAwait(false) ?? default;
        // The counter of a queue starts again when the server has deleted it.
        transaction.CheckHeld(letters.QueuePath, queue.Czxid);
        // The counter is the number of created children, while the cversion also counts the deleted ones.
        long counter = unchecked((uint)(queue.Cversion + queue.NumChildren)) / 2;
        foreach (var (index, letter) in batch.Index())
        {
            var id = letters.IdOf(letter.Name, letter.Stat, letter.Cause);
            string name = ElementName.PutBack(letter.Cause?.Priority ?? "", counter + index, id);
            var options = CreateOptions.PersistentSequential with { Acl = letter.Acl };
            transaction.Create($"{letters.QueuePath}/{name}", letter.Data, options);
        }
    }

    private sealed record Letter(
        string Name, string Path, ReadOnlyMemory<byte> Data, Stat Stat, DeadLetterCause? Cause, IReadOnlyList<Acl> Acl);
}
