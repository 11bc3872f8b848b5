using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Inspection.Diagnosing;

/// <summary>The response to the four-letter word <c>diag</c>.</summary>
/// <param name="Findings">What the silo has found.</param>
/// <param name="Servers">All servers of its cluster; empty for a standalone silo.</param>
internal sealed record SiloReport(IReadOnlyList<Finding> Findings, IReadOnlyList<ListedServer> Servers)
{
    /// <summary>Null unless the silo runs on PostgreSQL.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LogGrainReport? LogGrain { get; init; }

    /// <summary>Returns null if the text is not a report.</summary>
    public static SiloReport? Parse(string? text)
    {
        try
        {
            var report = text is null ? null : JsonSerializer.Deserialize(text, SiloReportJson.Default.SiloReport);
            // The serializer does not check the elements of a list.
            return report is null || report.Findings.Contains(null) || report.Servers.Contains(null) ? null : report;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, SiloReportJson.Default.SiloReport);
}

/// <param name="Id">The server id.</param>
/// <param name="Address">The host and port for clients; null if they are not known.</param>
/// <param name="SecureAddress">The same for its secure port. <c>/NAME</c> follows if the certificate has another name.</param>
/// <param name="IsAssumed">Whether that port and that name are only those of the reporting server.</param>
internal sealed record ListedServer(long Id, string? Address, string? SecureAddress = null, bool IsAssumed = false);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SiloReport))]
internal sealed partial class SiloReportJson : JsonSerializerContext;
