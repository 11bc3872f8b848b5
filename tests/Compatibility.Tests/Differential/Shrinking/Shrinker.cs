using System.Diagnostics;
using Coordination.Compatibility.Tests.Differential.Playing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Shrinking;

/// <summary>Searches for a shorter sequence with a difference: first with fewer steps, then with simpler ones.</summary>
internal sealed class Shrinker(SequencePlayer player, TimeSpan maxDuration)
{
    private readonly long _started = Stopwatch.GetTimestamp();

    private bool IsOutOfTime => Stopwatch.GetElapsedTime(_started) > maxDuration;

    public async Task<PlayedSequence> ShrinkAsync(PlayedSequence failing)
    {
        // The sequence already ends with the difference.
        var smallest = failing;
        bool isSmaller = true;
        while (isSmaller && !IsOutOfTime)
        {
            var before = smallest;
            smallest = await WithFewerStepsAsync(smallest);
            smallest = await WithSimplerStepsAsync(smallest);
            isSmaller = !ReferenceEquals(before, smallest);
        }

        return smallest;
    }

    private async Task<PlayedSequence> WithFewerStepsAsync(PlayedSequence smallest)
    {
        for (int length = Math.Max(1, smallest.Steps.Count / 2); length > 0; length /= 2)
        {
            for (int start = smallest.Steps.Count - length; start >= 0 && !IsOutOfTime; start -= length)
            {
                var steps = smallest.Steps.Select(step => step.Step).ToList();
                if (start + length > steps.Count)
                    continue;
                steps.RemoveRange(start, length);
                smallest = await StillFailingAsync(steps) ?? smallest;
            }
        }

        return smallest;
    }

    private async Task<PlayedSequence> WithSimplerStepsAsync(PlayedSequence smallest)
    {
        for (int i = 0; i < smallest.Steps.Count; i++)
        {
            bool isSimpler = true;
            while (isSimpler && i < smallest.Steps.Count)
            {
                isSimpler = false;
                foreach (var simpler in smallest.Steps[i].Step.Simpler())
                {
                    if (IsOutOfTime)
                        return smallest;
                    var steps = smallest.Steps.Select(step => step.Step).ToList();
                    steps[i] = simpler;
                    if (await StillFailingAsync(steps) is not { } smaller)
                        continue;
                    smallest = smaller;
                    isSimpler = true;
                    break;
                }
            }
        }

        return smallest;
    }

    private async Task<PlayedSequence?> StillFailingAsync(List<Step> steps)
    {
        var played = await player.PlayAsync(steps);
        return played.Difference is null ? null : played;
    }
}
