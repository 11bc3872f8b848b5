using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Orleans.Runtime;

namespace Coordination.Providers.Records;

/// <summary>The data of the providers' znodes. Members may be added; any other change needs a new
/// <see cref="Stored.Format"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true, RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(StoredMembers))]
[JsonSerializable(typeof(StoredReminder))]
[JsonSerializable(typeof(StateHeader))]
internal sealed partial class StoredJson : JsonSerializerContext;

internal abstract record Stored
{
    private const int CurrentFormat = 1;
    private const int WriteIdDigits = 24;

    [JsonRequired]
    [JsonPropertyOrder(-2)]
    public int Format { get; set; }

    /// <summary>A random id, by which a writer recognizes its own write after a lost connection.</summary>
    [JsonPropertyOrder(-1)]
    public string? Write { get; set; }

    public static byte[] Serialize<T>(T value, JsonTypeInfo<T> type)
        where T : Stored
    {
        (value.Format, value.Write) = (CurrentFormat, RandomNumberGenerator.GetHexString(WriteIdDigits, lowercase: true));
        return JsonSerializer.SerializeToUtf8Bytes(value, type);
    }

    /// <exception cref="OrleansException">The data is invalid, or has a later format.</exception>
    public static T Parse<T>(string path, ReadOnlySpan<byte> json, JsonTypeInfo<T> type)
        where T : Stored
    {
        try
        {
            var value = JsonSerializer.Deserialize(json, type) ?? throw new JsonException("it is null");
            return value.Format == CurrentFormat
                ? value
                : throw new JsonException($"its format is {value.Format}, and this version reads format {CurrentFormat}");
        }
        catch (JsonException exception)
        {
            throw Invalid(path, exception);
        }
    }

    public static OrleansException Invalid(string path, Exception cause) =>
        new($"The znode {path} is damaged, or from a later version of Coordination.Orleans: {cause.Message}", cause);
}

internal sealed record StoredMembers(int Version, IReadOnlyList<StoredSilo> Silos) : Stored;

internal sealed record StoredSilo(
    string Address, SiloStatus Status, string? Name, string? Host, int GatewayPort, string? Role, int UpdateZone, int FaultZone,
    DateTime Start, DateTime Alive, IReadOnlyList<StoredSuspicion> Suspicions);

internal sealed record StoredSuspicion(string By, DateTime Time);

/// <summary>A reminder. The grain's type and key are URL-encoded bytes.</summary>
internal sealed record StoredReminder(string GrainType, string GrainKey, string Name, DateTime Start, TimeSpan Period) : Stored;

/// <summary>The first line of a state. The grain and the name are for people, and are cut off if they are long.</summary>
internal sealed record StateHeader(string Grain, string Name) : Stored;
