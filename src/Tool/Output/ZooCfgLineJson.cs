namespace Coordination.Tool.Output;

/// <summary>A line of <c>migrate config</c>. A secret has no value.</summary>
internal sealed record ZooCfgLineJson(string Name, string? Value) : JsonRecord;
