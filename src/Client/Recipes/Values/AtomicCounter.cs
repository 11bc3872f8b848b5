using System.Buffers.Binary;

namespace Coordination.Client.Recipes;

/// <summary>A distributed 64-bit counter.</summary>
/// <remarks>Compatible with Curator's <c>DistributedAtomicLong</c>: eight bytes in big-endian order. Concurrent calls of one
/// object share their requests, so use one object for each counter in a process.</remarks>
public sealed class AtomicCounter
{
    private readonly AtomicValue _value;
    private readonly CallBatcher<CounterCall, long> _reads;
    private readonly CallBatcher<CounterCall, long> _additions;

    /// <summary>Creates the object without sending a request.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode; created with its parents by the first write.</param>
    public AtomicCounter(ICoordinationClient client, string path)
    {
        _value = new AtomicValue(client, path);
        _reads = new CallBatcher<CounterCall, long>(ReadAllAsync);
        _additions = new CallBatcher<CounterCall, long>(AddAllAsync);
    }

    /// <summary>Reads the number; 0 if it was never set.</summary>
    public ValueTask<long> GetAsync(CancellationToken cancellationToken = default) =>
        _reads.CallAsync(new CounterCall(0), cancellationToken);

    /// <summary>Sets the number.</summary>
    /// <exception cref="ConnectionLossException">The number may have been set; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask SetAsync(long number, CancellationToken cancellationToken = default) =>
        _value.SetAsync(Encode(number), cancellationToken);

    /// <summary>Adds to the number.</summary>
    /// <returns>The sum.</returns>
    /// <exception cref="OverflowException">The sum does not fit into 64 bits.</exception>
    /// <exception cref="ConnectionLossException">The number may have been changed; see
    /// <see cref="ConnectionLossException.Outcome"/>.</exception>
    public ValueTask<long> AddAsync(long number, CancellationToken cancellationToken = default) =>
        _additions.CallAsync(new CounterCall(number), cancellationToken);

    private async Task ReadAllAsync(IReadOnlyList<CounterCall> calls, CancellationToken cancellationToken)
    {
        var read = await _value.GetAsync(cancellationToken).ConfigureAwait(false);
        long number = Decode(read?.Data ?? default);
        foreach (var call in calls)
            call.TrySetResult(number);
    }

    private async Task AddAllAsync(IReadOnlyList<CounterCall> calls, CancellationToken cancellationToken)
    {
        var sums = new List<(CounterCall Call, long Sum)>();
        await _value.UpdateAsync(AddTo, cancellationToken).ConfigureAwait(false);
        foreach (var (call, sum) in sums)
            call.TrySetResult(sum);

        // A call that is cancelled or overflows adds nothing, and does not affect the others.
        ReadOnlyMemory<byte> AddTo(ReadOnlyMemory<byte> old)
        {
            sums.Clear();
            long total = Decode(old);
            foreach (var call in calls.Where(static call => !call.Task.IsCompleted))
            {
                var sum = (Int128)total + call.Number;
                if (sum < long.MinValue || sum > long.MaxValue)
                {
                    call.TrySetException(new OverflowException($"the counter {_value.Path} does not fit into 64 bits"));
                    continue;
                }
                total = (long)sum;
                sums.Add((call, total));
            }
            return sums.Count > 0 ? Encode(total) : throw new OperationCanceledException("no call is left");
        }
    }

    private static byte[] Encode(long number)
    {
        byte[] bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes;
    }

    private static long Decode(ReadOnlyMemory<byte> bytes) => bytes.Length switch
    {
        0 => 0,
        sizeof(long) => BinaryPrimitives.ReadInt64BigEndian(bytes.Span),
        _ => throw new FormatException($"the znode has {bytes.Length} bytes; a counter has {sizeof(long)}"),
    };
}

/// <summary>A call of an <see cref="AtomicCounter"/>, with the number that it adds.</summary>
internal sealed class CounterCall(long number) : TaskCompletionSource<long>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    internal long Number => number;
}
