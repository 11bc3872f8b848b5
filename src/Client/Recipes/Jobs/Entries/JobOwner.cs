namespace Coordination.Client.Recipes;

/// <summary>The data of the znode <c>entry-section</c> of a job from configuration.</summary>
/// <remarks>It is a separate znode because released instances rewrite the others without the properties that they do not
/// know.</remarks>
/// <param name="Section">The section of the configuration that has the job. It keeps it for as long as it has the entry.</param>
internal sealed record JobOwner(string Section);
