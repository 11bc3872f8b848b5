using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Coordination.Client;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using static System.FormattableString;

namespace Coordination.Inspection.Copying;

/// <summary>Lets the numbers of sequential znodes continue in a copy.</summary>
/// <remarks>The next number is the count of all children that a parent has ever had. With the
/// <see cref="CopyExtension"/>, one child that is created and deleted again raises it. Other servers need such a child for each
/// missing number.</remarks>
/// <param name="client">The client of the copy.</param>
/// <param name="maxRequestLength">The maximum length of a request.</param>
internal sealed class SequenceCounters(ICoordinationClient client, int maxRequestLength)
{
    /// <summary>The sum by which counters are advanced at most without the extension, which takes some seconds.</summary>
    private const int MaxSteps = 100_000;

    private const int Digits = 10;
    private const int MaxTransactionLength = 64 * 1024;

    // The headers, lengths and the ACL of a create and a delete.
    private const int StepOverhead = 64;

    // The parents whose copied children alone do not bring the counter far enough.
    private readonly Dictionary<string, Parent> _parents = [];
    private readonly string _childName = $"sequence-{Guid.NewGuid():N}";

    /// <summary>The counters that stay too low if exactly the noted znodes are created.</summary>
    public IEnumerable<CounterGap> GapsOfNewCopy => _parents.Select(static parent => GapOf(parent, parent.Value.Children));

    /// <summary>The number of the next sequential child. Each create and each delete of a child has increased cversion.</summary>
    public static int Of(Stat stat) => (int)(unchecked((uint)(stat.Cversion + stat.NumChildren)) / 2);

    /// <summary>Notes a znode of the copy, also one that needs no write.</summary>
    public void Add(ZnodeContent znode)
    {
        if (znode.Counter is > 0 and int counter)
            _parents[znode.Path] = new Parent(counter, 0, false);
        if (Paths.Parent(znode.Path) is not { } path)
            return;
        int? number = NumberOf(znode.Path);
        var parent = _parents.GetValueOrDefault(path);
        parent = new Parent(
            znode.Counter is null ? Math.Max(parent.Counter, number + 1 ?? 0) : parent.Counter,
            parent.Children + 1, parent.HasNumbers || number is not null);
        if (parent.Counter > parent.Children)
            _parents[path] = parent;
        else
            _parents.Remove(path);
    }

    /// <summary>The path and the data of a create that raises a counter. The same transaction must delete the
    /// <see cref="ChildOf">child</see>.</summary>
    public (string Path, byte[] Data) RaiseOf(CounterGap gap)
    {
        byte[] data = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(data, gap.Counter);
        return (ChildOf(gap) + CopyExtension.CounterSuffix, data);
    }

    /// <summary>The child that is created and deleted again.</summary>
    public string ChildOf(CounterGap gap) => Paths.Child(gap.Path, _childName);

    /// <summary>The length that one create and one delete of the child have in a transaction.</summary>
    public int LengthOfStep(CounterGap gap) => (2 * Encoding.UTF8.GetByteCount(ChildOf(gap))) + StepOverhead;

    /// <summary>Orders gaps for a limited number of steps. Parents with numbered children come first, because their next create can
    /// fail.</summary>
    public static IEnumerable<CounterGap> ByUrgency(IEnumerable<CounterGap> gaps) =>
        gaps.OrderByDescending(static gap => gap.HasNumbers).ThenBy(static gap => gap.Steps);

    /// <summary>Notes the counters that stay too low, each with the cause.</summary>
    public static void Report(List<(CounterGap Gap, string Cause)> failures, CopyLosses losses)
    {
        if (failures.Count == 0)
            return;
        var (gap, cause) = failures.MaxBy(static failure => failure.Gap.HasNumbers);
        string others = failures.Count == 1 ? "" : Invariant($" and {failures.Count - 1:N0} more znodes");
        losses.AddCounters(
            Invariant($"the sequence counter of {gap.Path}{others} is too low: {cause}. Below {gap.Path}, sequential ")
            + Invariant($"creates repeat numbers before {gap.Counter}, and fail if the name exists"));
    }

    /// <summary>Advances the counters of the written copy, and notes those that stay too low.</summary>
    public async Task AdvanceAsync(Action beginWrites, CopyLosses losses, CancellationToken cancellationToken)
    {
        var gaps = new List<CounterGap>();
        await foreach (var (parent, counter) in ReadAhead.SelectAsync(_parents, parent => ReadAsync(parent.Key, cancellationToken)))
        {
            if (counter < parent.Value.Counter)
                gaps.Add(GapOf(parent, counter.Value));
        }
        if (gaps.Count > 0)
            beginWrites();
        var failures = new List<(CounterGap Gap, string Cause)>();
        var chosen = new List<CounterGap>();
        int steps = 0;
        await foreach (var (gap, error) in ReadAhead.SelectAsync(ByUrgency(gaps), gap => RaiseAsync(gap, cancellationToken)))
        {
            if (error != ErrorCode.BadArguments)
            {
                Note(gap, error);
            }
            else if (gap.Steps > MaxSteps - steps)
            {
                failures.Add((gap, Invariant($"on this server, a command advances counters by at most {MaxSteps:N0}")));
            }
            else
            {
                steps += gap.Steps;
                chosen.Add(gap);
            }
        }
        await foreach (var (gap, error) in ReadAhead.SelectAsync(chosen, gap => StepAsync(gap, cancellationToken)))
            Note(gap, error);
        Report(failures, losses);

        void Note(CounterGap gap, ErrorCode error)
        {
            // A znode that has expired meanwhile needs no counter.
            if (error is ErrorCode.Ok or ErrorCode.NoNode)
                return;
            failures.Add((gap, error == ErrorCode.NoAuth
                ? "its ACL does not allow creating and deleting a child" : $"creating a child fails with {error}"));
        }
    }

    /// <returns>Null if another client has deleted the znode.</returns>
    public async Task<int?> ReadAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await client.ExistsAsync(path, cancellationToken) is { } stat ? Of(stat) : null;
        }
        catch (AccessDeniedException)
        {
            // A counter that is too high does no harm.
            return 0;
        }
    }

    private static CounterGap GapOf(KeyValuePair<string, Parent> parent, int present) =>
        new(parent.Key, parent.Value.Counter, parent.Value.Counter - present, parent.Value.HasNumbers);

    private static async Task<ErrorCode> TryCommitAsync(Transaction transaction, CancellationToken cancellationToken)
    {
        try
        {
            await transaction.CommitAsync(cancellationToken);
            return ErrorCode.Ok;
        }
        catch (CoordinationException exception)
            when (exception is TransactionFailedException || exception.Code == ErrorCode.BadArguments)
        {
            return exception.Code;
        }
    }

    private static int? NumberOf(string path) =>
        path.Length > Digits && int.TryParse(path.AsSpan(^Digits), NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            && number < int.MaxValue ? number : null;

    private Task<ErrorCode> RaiseAsync(CounterGap gap, CancellationToken cancellationToken)
    {
        var (path, data) = RaiseOf(gap);
        return TryCommitAsync(client.BeginTransaction().Create(path, data).Delete(ChildOf(gap)), cancellationToken);
    }

    private async Task<ErrorCode> StepAsync(CounterGap gap, CancellationToken cancellationToken)
    {
        string child = ChildOf(gap);
        // Half of the request is left for the root of the connection string, which is a part of each path.
        int stepsPerTransaction = Math.Max(1, Math.Min(MaxTransactionLength, maxRequestLength / 2) / LengthOfStep(gap));
        var error = ErrorCode.Ok;
        for (int left = gap.Steps; left > 0 && error == ErrorCode.Ok; left -= stepsPerTransaction)
        {
            var transaction = client.BeginTransaction();
            for (int i = Math.Min(left, stepsPerTransaction); i > 0; i--)
                transaction.Create(child).Delete(child);
            error = await TryCommitAsync(transaction, cancellationToken);
        }
        return error;
    }

    private readonly record struct Parent(int Counter, int Children, bool HasNumbers);
}

/// <summary>A sequence counter that is too low.</summary>
/// <param name="Path">The parent of the sequential znodes.</param>
/// <param name="Counter">The number that its next child should get.</param>
/// <param name="Steps">How many numbers are missing.</param>
/// <param name="HasNumbers">Whether it has children with numbers.</param>
internal sealed record CounterGap(string Path, int Counter, int Steps, bool HasNumbers);
