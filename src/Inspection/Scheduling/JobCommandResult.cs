using Coordination.Client.Recipes;

namespace Coordination.Inspection.Scheduling;

/// <summary>What a <see cref="JobCommand"/> has done.</summary>
/// <param name="Runs">The requested runs, beginning with those of the job itself.</param>
internal sealed record JobCommandResult(IReadOnlyList<(string Path, DateTimeOffset First, DateTimeOffset Last)> Runs)
{
    /// <summary>The time that a mark has covered; null for other commands.</summary>
    public JobPeriod? Marked { get; init; }

    /// <summary>The failed tick that a run at the current time does not replace; null if there is none.</summary>
    public DateTimeOffset? FailedTick { get; init; }

    /// <summary>Why the command had nothing to do; null if it has changed the job.</summary>
    public string? Unchanged { get; init; }
}

/// <summary>A fill with so many ticks that an operator should confirm it.</summary>
/// <param name="From">The beginning of the range.</param>
/// <param name="To">Its end.</param>
/// <param name="Ticks">The number of its ticks.</param>
/// <param name="IsMinimum">Whether the counting has stopped at that number.</param>
internal sealed record LargeFill(DateTimeOffset From, DateTimeOffset To, int Ticks, bool IsMinimum);
