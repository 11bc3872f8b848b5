using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;

namespace Coordination.Client.Recipes;

/// <summary>A slot that was free when the number of slots and the leases had these versions.</summary>
internal sealed record FreeSlot(string Path, int CountVersion, int LeasesVersion)
{
    internal string LeaseOf(RunningTick entry) => $"{Path}/{JobSlots.Leases}/{entry.Claim}";

    /// <summary>Takes the slot in the transaction of a claim. Each taker changes the version of the leases, so two never rely on
    /// the same count.</summary>
    internal void Take(Transaction transaction, RunningTick entry, string job) => transaction.Check(Path, CountVersion)
        .SetData($"{Path}/{JobSlots.Leases}", default, LeasesVersion)
        .Create(LeaseOf(entry), Encoding.UTF8.GetBytes(job), CreateOptions.Ephemeral);
}

/// <summary>Finds a free one among the <see cref="DistributedJobOptions.Slots"/> of a job.</summary>
/// <remarks>The jobs of a client wait in a line, and only the first one reads the slots. Otherwise each release would wake all jobs
/// of all instances. The first ones of all clients take turns.</remarks>
internal sealed class JobSlots(DistributedJob job, string path, Action<WatchEvent> wake, Func<string, Action<WatchEvent>> watch)
{
    internal const string Leases = "leases";

    private static readonly ConditionalWeakTable<ICoordinationClient, Dictionary<string, Line>> _linesByClient = [];

    private readonly Dictionary<string, Line> _lines = _linesByClient.GetOrCreateValue(job.Client);
    private LinkedListNode<Action<WatchEvent>>? _place;
    private SlotWaiter? _waiter;

    /// <summary>Joins the line, and returns a slot or the reason why there is none.</summary>
    internal async Task<(FreeSlot? Slot, Obstacle? Obstacle)> FindAsync(CancellationToken cancellationToken)
    {
        var full = new Obstacle($"a slot of {path}");
        if (!Join())
            return (null, full);
        var (client, leases) = (job.Client, $"{path}/{Leases}");
        if (await client.ExistsAsync(leases, cancellationToken).ConfigureAwait(false) is null)
            await CreateAsync(cancellationToken).ConfigureAwait(false);
        var number = await client.GetDataAsync(path, watch(path), cancellationToken).ConfigureAwait(false);
        if (LeaseCount.Parse(number) is not { } count)
            return (null, new Obstacle($"a slot of {path}, whose data is not a number", IsStuck: true));
        var taken = await client.GetChildrenAsync(leases, watch(leases), cancellationToken).ConfigureAwait(false);
        _waiter ??= new SlotWaiter(client, path);
        return await _waiter.TryAsync(count - taken.Names.Count, watch(path), cancellationToken).ConfigureAwait(false)
            ? (new FreeSlot(path, number.Version, taken.Stat.Version), null)
            : (null, full);
    }

    internal void Leave()
    {
        _waiter?.Leave();
        _waiter = null;
        lock (_lines)
        {
            if (_place is not { List: { } line })
                return;
            bool wasFirst = line.First == _place;
            line.Remove(_place);
            if (line.Count == 0)
                _lines.Remove(path);
            else if (wasFirst)
                line.First!.Value(default);
        }
    }

    /// <returns>Whether the job is the first in the line.</returns>
    private bool Join()
    {
        lock (_lines)
        {
            if (!_lines.TryGetValue(path, out var line))
                _lines[path] = line = new Line();
            if (_place?.List is null)
                _place = line.AddLast(wake);
            return line.First == _place;
        }
    }

    private async Task CreateAsync(CancellationToken cancellationToken)
    {
        var client = job.Client;
        var options = CreateOptions.Persistent;
        await RecipeCreate.EnsurePathAsync(client, RecipeCreate.ParentOf(path), options, cancellationToken).ConfigureAwait(false);
        byte[] count = Encoding.UTF8.GetBytes(job.Options.InitialSlots.ToString(CultureInfo.InvariantCulture));
        if (await client.ExistsAsync(path, cancellationToken).ConfigureAwait(false) is null)
        {
            await IdempotentWrite.RepeatAsync(
                client, () => RecipeCreate.CreateAsync(client, path, count, options, cancellationToken).AsTask(), cancellationToken)
                .ConfigureAwait(false);
        }
        await RecipeCreate.EnsureAsync(client, $"{path}/{Leases}", options, cancellationToken).ConfigureAwait(false);
    }

    private sealed class Line : LinkedList<Action<WatchEvent>>;
}
