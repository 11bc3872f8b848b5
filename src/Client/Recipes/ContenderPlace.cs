using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Knows which contenders were created before one contender.</summary>
/// <remarks>The counters in the names cannot decide that alone. They have 32 bits, and a leader can stay while billions of attempts
/// come and go. Apache ZooKeeper even repeats the numbers around 2^31. But every earlier contender is in the list that was read
/// just after the creation. A lower number in that list proves an earlier creation, unless the counter has overflowed in between.
/// The czxid decides about the other names of that list, of which there are usually none.</remarks>
internal sealed class ContenderPlace(string name, HashSet<string> earlier)
{
    // Far more creates than a server applies between a create and the read that follows it.
    private const int OverflowMargin = 1 << 24;

    /// <param name="client">The client.</param>
    /// <param name="parent">The znode of the queue.</param>
    /// <param name="created">The contender's znode.</param>
    /// <param name="names">The names in the queue just after its creation.</param>
    internal static async Task<ContenderPlace> FindAsync(
        ICoordinationClient client, string parent, CreatedZnode created, IReadOnlyList<string> names)
    {
        string name = created.Path[(parent.Length + 1)..];
        bool trustsNumbers = SequentialName.TryGetNumber(name, out int own) && Math.Abs((long)own) < int.MaxValue - OverflowMargin;
        var earlier = new HashSet<string>(StringComparer.Ordinal);
        var reads = new List<Task<string?>>();
        foreach (string other in names)
        {
            if (other == name || !SequentialName.TryGetNumber(other, out int number))
                continue;
            if (trustsNumbers && number < own)
                earlier.Add(other);
            else
                reads.Add(ReadIfEarlierAsync(other, seemsEarlier: unchecked(own - number) >= 0));
        }
        earlier.UnionWith((await Task.WhenAll(reads).ConfigureAwait(false)).OfType<string>());
        return new ContenderPlace(name, earlier);

        async Task<string?> ReadIfEarlierAsync(string other, bool seemsEarlier)
        {
            Stat? stat;
            try
            {
                stat = await Attempts.RunAsync(client, () => client.ExistsAsync($"{parent}/{other}").AsTask(), default)
                    .ConfigureAwait(false);
            }
            catch (AccessDeniedException)
            {
                return seemsEarlier ? other : null;
            }
            // A persistent znode whose name happens to end with a high number must not block the lock.
            bool isEarlier = stat is { EphemeralOwner: not 0 } known ? known.Czxid < created.Stat.Czxid : seemsEarlier;
            return isEarlier ? other : null;
        }
    }

    /// <summary>Returns the earlier contenders, this one if it is among the names, and the later ones.</summary>
    internal List<string> Sort(IEnumerable<string> names) =>
        [.. SequentialName.Sort(names).OrderBy(other => earlier.Contains(other) ? -1 : other == name ? 0 : 1)];
}
