using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>The locks, elections and queues whose paths contain a text.</summary>
public sealed record LocksModel(RecipeReport Report, string Search);
