using Coordination.Compatibility.Tests.Differential.Playing;

namespace Coordination.Compatibility.Tests.Differential.Steps;

/// <summary>A step of a sequence. Paths that begin with "~" are below the sequence's root.</summary>
internal abstract record Step(int Session)
{
    /// <summary>Whether connections may receive notifications or end after the reply.</summary>
    public virtual bool MayNotify => true;

    public abstract Task PlayAsync(Side side);

    /// <summary>Returns the step and its parts.</summary>
    public virtual IEnumerable<Step> Parts() => [this];

    /// <summary>Returns simpler variants of the step for shrinking.</summary>
    public virtual IEnumerable<Step> Simpler() => [];
}
