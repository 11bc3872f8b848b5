namespace Coordination.Inspection.Diagnosing;

/// <summary>What a silo on PostgreSQL knows about the log grain.</summary>
/// <param name="Silo">The client address of the grain's silo; null if this silo reaches no grain.</param>
/// <param name="IsWriting">Whether the grain writes for this silo.</param>
/// <param name="Reason">Why silos take turns; null if they do not, or if only the grain's silo knows why.</param>
internal sealed record LogGrainReport(string? Silo, bool IsWriting, string? Reason)
{
    /// <summary>Chooses the report that says the most; null if there is none.</summary>
    public static LogGrainReport? Combine(IEnumerable<LogGrainReport?> reports) => reports.OfType<LogGrainReport>()
        .MaxBy(static report => (report.IsWriting, report.Reason is not null, report.Silo is not null));

    public string Describe()
    {
        if (IsWriting)
            return $"The log grain writes on {Silo ?? "a silo that does not respond"}.";
        string turns = $"Silos take turns: {Reason ?? "ask the grain's silo for the reason"}.";
        return Silo is null ? turns : $"The log grain is on {Silo}. {turns}";
    }
}
