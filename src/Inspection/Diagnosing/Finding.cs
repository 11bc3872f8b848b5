namespace Coordination.Inspection.Diagnosing;

/// <summary>Something that is wrong, how it shows, and what an operator should do about it.</summary>
/// <param name="Text">What is wrong. Silos that notice the same fault use the same text.</param>
/// <param name="Action">What to do.</param>
/// <param name="Cause">One of the <see cref="Causes"/>, for programs.</param>
/// <param name="Severity">One of the <see cref="Severities"/>.</param>
/// <param name="Evidence">The measurements; empty if the text has them.</param>
/// <param name="Server">The server that has noticed it, or that was examined.</param>
public sealed record Finding(
    string Text, string Action, string Cause, string Severity, string Evidence = "", string? Server = null)
{
    internal static Finding Warning(string cause, string text, string evidence, string action) =>
        new(text, action, cause, Severities.Warning, evidence);

    internal static Finding Critical(string cause, string text, string evidence, string action) =>
        new(text, action, cause, Severities.Critical, evidence);

    /// <summary>Lists the findings of several servers: each fault once, and critical ones first.</summary>
    internal static List<Finding> Combine(IEnumerable<Finding> findings) =>
    [
        .. findings.OrderBy(static finding => finding.Severity != Severities.Critical)
            .ThenBy(static finding => finding.Server, StringComparer.Ordinal)
            .DistinctBy(static finding => (finding.Cause, finding.Text)),
    ];
}

internal static class Severities
{
    /// <summary>Clients are served, but slowly, or something will fail later.</summary>
    public const string Warning = "warning";

    /// <summary>Requests fail or wait, data is damaged, or an ensemble lacks a voter.</summary>
    public const string Critical = "critical";
}
