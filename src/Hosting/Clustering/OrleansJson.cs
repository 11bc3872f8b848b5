using System.Text.Json.Serialization;
using Orleans.Runtime;

namespace Coordination.Hosting.Clustering;

/// <summary>The data of the znodes in <see cref="OrleansZnodes"/>.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
[JsonSerializable(typeof(StoredMembers))]
[JsonSerializable(typeof(StoredReminder))]
internal sealed partial class OrleansJson : JsonSerializerContext;

/// <param name="Ensemble">The id of the ensemble. The silos of another one come with a backup, and do not count.</param>
/// <param name="Version">The version of the table.</param>
/// <param name="Silos">The rows.</param>
internal sealed record StoredMembers(Guid Ensemble, int Version, List<StoredSilo> Silos);

internal sealed record StoredSilo(
    string Address, SiloStatus Status, string Name, string Host, int GatewayPort, DateTime Start, List<StoredSuspicion> Suspicions)
{
    /// <summary>The number of the silo's registration in the ensemble; null if it equals the generation.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? Registration { get; init; }
}

internal sealed record StoredSuspicion(string By, DateTime Time);

internal sealed record StoredReminder(string Grain, string Name, DateTime Start, TimeSpan Period);
