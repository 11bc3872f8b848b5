using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The recorded result of a tick, or of several consecutive ticks that were skipped.</summary>
public sealed record JobResult
{
    /// <summary>The tick; the last one if several were skipped.</summary>
    public required DateTimeOffset Tick { get; init; }

    /// <summary>The first of the skipped ticks; otherwise the same as <see cref="Tick"/>.</summary>
    public required DateTimeOffset FirstTick { get; init; }

    /// <summary>How the tick ended.</summary>
    public required JobOutcome Outcome { get; init; }

    /// <summary>The <see cref="DistributedJobOptions.InstanceName"/> of the last attempt; null if the tick was skipped.</summary>
    public string? Owner { get; init; }

    /// <summary>How often the tick was started.</summary>
    public int Attempts { get; init; }

    /// <summary>When the last attempt started, by its owner's clock; null if the tick was skipped.</summary>
    public DateTimeOffset? Started { get; init; }

    /// <summary>When the tick ended, by the clock of the instance that recorded the result.</summary>
    public DateTimeOffset Finished { get; init; }

    /// <summary>The <see cref="JobTick.FencingToken"/> of the attempt that succeeded or failed; otherwise 0.</summary>
    [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
    public long FencingToken { get; init; }

    /// <summary>The messages of the exception and its inner ones, within 500 characters, or why the tick did not run; null after a
    /// successful run.</summary>
    public string? Message { get; init; }

    /// <summary>0 for a tick that was due. Runs outside the schedule, such as those that an operator has requested, count from
    /// 1.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long Run { get; init; }

    /// <summary>For a run outside the schedule, the schedule's next tick. Dependent ticks before it can rely on the
    /// result.</summary>
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal DateTimeOffset? NextTick { get; set; }

    /// <inheritdoc cref="StoredRecord"/>
    [JsonInclude, JsonExtensionData]
    internal UnknownProperties Unknown { get; set; } = [];

    /// <summary>Whether an operator has recorded the success. It can then cover many ticks, and begin between two.</summary>
    internal bool IsMark => Outcome == JobOutcome.Succeeded && Attempts == 0;

    internal bool IsFailure => Outcome is JobOutcome.Failed or JobOutcome.Abandoned;
}

/// <summary>How a tick ended.</summary>
public enum JobOutcome
{
    /// <summary>The work returned.</summary>
    Succeeded,

    /// <summary>The work threw an exception in its last attempt. That includes a time limit and a cancellation.</summary>
    Failed,

    /// <summary>The tick was never started. The message says why.</summary>
    Skipped,

    /// <summary>The tick was started, but its owners were lost before they recorded a result.</summary>
    Abandoned,
}
