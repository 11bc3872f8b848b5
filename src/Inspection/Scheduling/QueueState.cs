using Coordination.Protocol;

namespace Coordination.Inspection.Scheduling;

/// <summary>The figures of a queue.</summary>
/// <param name="path">The parent of its elements.</param>
public sealed class QueueState(string path)
{
    /// <summary>The path that its clients use: the parent of its elements, or for kazoo's LockingQueue their grandparent.</summary>
    public string Path { get; internal set; } = path;

    /// <summary>All elements, including claimed and delayed ones.</summary>
    public int Length { get; internal set; }

    /// <summary>The elements that a consumer has claimed.</summary>
    public int Claimed { get; internal set; }

    /// <summary>The claims that are older than five minutes, and than their time limit.</summary>
    public int Hanging { get; internal set; }

    /// <summary>The elements that have failed, and have attempts left.</summary>
    public int Retrying { get; internal set; }

    /// <summary>The unclaimed elements whose first attempt was due 15 minutes ago, or earlier.</summary>
    public int Overdue { get; internal set; }

    /// <summary>The number of its dead letters.</summary>
    public int DeadLetters { get; internal set; }

    /// <summary>The longest time since the first attempt of an element was due.</summary>
    public TimeSpan OldestAge { get; internal set; }

    /// <summary>Whether an operator should look at it.</summary>
    public bool HasProblem => Hanging > 0 || Overdue > 0 || DeadLetters > 0;

    /// <summary>The parent of its elements.</summary>
    internal string Folder { get; } = path;

    /// <summary>Whether its consumers delete elements without claiming them.</summary>
    internal bool IsSimple { get; set; }

    /// <summary>The names of the first <see cref="QueueSurvey.KeptNames"/> elements.</summary>
    internal List<string> FirstNames { get; } = [];

    /// <summary>The claims by the names of their elements, if the survey keeps names.</summary>
    internal Dictionary<string, Stat> Claims { get; } = [];
}
