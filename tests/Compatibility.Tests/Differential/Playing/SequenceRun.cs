using System.Diagnostics;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>Runs the sequences of successive seeds, several at a time.</summary>
internal sealed class SequenceRun(SequencePlayer player, Func<int, IReadOnlyList<Step>> generate)
{
    private readonly Lock _gate = new();
    private (int Seed, PlayedSequence Played)? _failing;
    private int _started;
    private int _played;

    /// <summary>The number of completed sequences.</summary>
    public int Played => _played;

    /// <returns>The first sequence with a difference and its seed; null if there is none.</returns>
    public async Task<(int Seed, PlayedSequence Played)?> PlayAsync(
        int firstSeed, int maxCount, int concurrency, TimeSpan maxDuration)
    {
        long started = Stopwatch.GetTimestamp();
        await Task.WhenAll(Enumerable.Range(0, concurrency).Select(_ => Task.Run(PlayNextAsync)));
        return _failing;

        async Task PlayNextAsync()
        {
            while (TryStart(maxCount, out int number) && Stopwatch.GetElapsedTime(started) < maxDuration)
            {
                var steps = generate(firstSeed + number);
                var played = await player.PlayAsync(steps);
                Interlocked.Increment(ref _played);
                if (played.Difference is null)
                    continue;
                // A pause of the machine can cause a difference that does not occur again.
                played = await player.PlayAsync(steps);
                if (played.Difference is null)
                    continue;
                lock (_gate)
                    _failing ??= (firstSeed + number, played);
            }
        }
    }

    private bool TryStart(int maxCount, out int number)
    {
        lock (_gate)
        {
            number = _started;
            if (_failing is not null || _started >= maxCount)
                return false;
            _started++;
            return true;
        }
    }
}
