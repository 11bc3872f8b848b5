using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>The data of the znodes of jobs, partitions and dead letters. Readers accept unknown properties, so later versions
/// can add some. See <see cref="StoredRecord"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(JobState))]
[JsonSerializable(typeof(JobControl))]
[JsonSerializable(typeof(JobResult))]
[JsonSerializable(typeof(TickRecord))]
[JsonSerializable(typeof(JobOwner))]
[JsonSerializable(typeof(EntryProblem))]
[JsonSerializable(typeof(DeadLetterCause))]
[JsonSerializable(typeof(PartitionAssignment))]
[JsonSerializable(typeof(MemberData))]
internal sealed partial class SchedulingJson : JsonSerializerContext
{
    /// <returns>Null if the data is something else.</returns>
    internal static T? TryParse<T>(ReadOnlySpan<byte> data, JsonTypeInfo<T> type)
        where T : class
    {
        // Searches of a tree call this for all znodes, and an exception for each one would be slow.
        if (data.TrimStart(" \t\r\n"u8) is not [(byte)'{', ..])
            return null;
        try
        {
            return JsonSerializer.Deserialize(data, type);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
