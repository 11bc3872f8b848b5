namespace Coordination.Client.Recipes;

/// <summary>The data of the znode <c>entry-section</c> of a job from configuration.</summary>
/// <param name="Section">The section of the configuration that has the job. It keeps it for as long as it has the entry.</param>
internal sealed record JobOwner(string Section);
