using System.Text.Json.Serialization;
using Coordination.Protocol;
using Coordination.Server.History;

namespace Coordination.ZooKeeperFrontend.History;

/// <summary>A search of the log. One of its properties is set.</summary>
/// <remarks>A request of <see cref="OperationCode.History"/> is <c>int chunk, buffer search</c>, with this record as JSON for
/// chunk 0. Responses are those of a backup, and all chunks together are a <see cref="PastResponse"/> as JSON. So a long search
/// does not look like a lost connection.</remarks>
internal sealed record PastRequest(LogPoint? Point = null, ChangesRequest? Changes = null, StateRequest? State = null);

/// <summary>A <see cref="HistoryQuery"/> with the identities of the connection.</summary>
internal sealed record ChangesRequest(
    string Path, bool IsRecursive, HistoryFilter Filter, bool IsGrouped, int Limit, HistoryCursor? Before);

internal sealed record StateRequest(string Path, bool IsRecursive, long Zxid);

/// <summary>The result of a <see cref="PastRequest"/>.</summary>
internal sealed record PastResponse
{
    /// <summary>Why there is no result; null if there is one.</summary>
    public string? Error { get; init; }

    public HistoryReach? Reach { get; init; }

    /// <summary>The last zxid that the silo has applied.</summary>
    public long LastZxid { get; init; }

    public LogPlace? Place { get; init; }

    public IReadOnlyList<PastChange>? Changes { get; init; }

    public HistoryCursor? Next { get; init; }

    public PastState? State { get; init; }
}

// The names of the properties of these types, and the numbers of their enums, are a wire format.
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, RespectNullableAnnotations = true)]
[JsonSerializable(typeof(PastRequest)), JsonSerializable(typeof(PastResponse))]
internal sealed partial class PastJson : JsonSerializerContext;
