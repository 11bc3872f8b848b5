using System.Text.Json;
using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>An object in the data of a job's znodes. It keeps the properties that this version does not know, so that a later
/// version can add a property without a further znode.</summary>
/// <remarks>A copy has the same properties. A new object, such as that of the next attempt, has none.</remarks>
internal abstract record StoredRecord
{
    [JsonInclude, JsonExtensionData]
    internal UnknownProperties Unknown { get; set; } = [];
}

/// <summary>All instances are equal, so that records are compared only by their known properties. Otherwise an unknown property
/// would look like a changed schedule or policy.</summary>
internal sealed class UnknownProperties : Dictionary<string, JsonElement>
{
    public override bool Equals(object? obj) => obj is UnknownProperties;

    public override int GetHashCode() => 0;
}
