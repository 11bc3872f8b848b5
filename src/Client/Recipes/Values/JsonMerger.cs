using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Coordination.Client.Recipes;

/// <summary>Adds to new JSON those properties of the stored JSON that the type does not declare, so that an older program does not
/// delete the settings of a newer one.</summary>
/// <remarks>Only the type's metadata shows whether a missing property is unknown or was removed. So nothing is added where a custom
/// converter hides the metadata.</remarks>
internal sealed class JsonMerger
{
    // How many stored elements are compared with a changed element of an array.
    private const int MaxCandidates = 64;

    private readonly Utf8JsonWriter _writer;
    private readonly JsonSerializerOptions _options;

    private JsonMerger(Utf8JsonWriter writer, JsonSerializerOptions options) => (_writer, _options) = (writer, options);

    /// <summary>Serializes a value in place of stored data, which may be empty or invalid.</summary>
    internal static byte[] Serialize<T>(T value, JsonTypeInfo<T> type, ReadOnlyMemory<byte> stored)
    {
        byte[] plain = JsonSerializer.SerializeToUtf8Bytes(value, type);
        var options = type.Options;
        using var old = TryParse(stored, options);
        if (old is null)
            return plain;
        using var changed = JsonDocument.Parse(plain, new() { MaxDepth = options.MaxDepth });
        var output = new ArrayBufferWriter<byte>();
        var format = new JsonWriterOptions
        {
            Encoder = options.Encoder,
            Indented = options.WriteIndented,
            IndentCharacter = options.IndentCharacter,
            IndentSize = options.IndentSize,
            NewLine = options.NewLine,
        };
        using (var writer = new Utf8JsonWriter(output, format))
            new JsonMerger(writer, options).Write(changed.RootElement, old.RootElement, type);
        return output.WrittenSpan.ToArray();
    }

    private static JsonDocument? TryParse(ReadOnlyMemory<byte> stored, JsonSerializerOptions options)
    {
        try
        {
            var format = new JsonDocumentOptions
            {
                AllowTrailingCommas = true,
                CommentHandling = JsonCommentHandling.Skip,
                MaxDepth = options.MaxDepth,
            };
            return stored.IsEmpty ? null : JsonDocument.Parse(stored, format);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    // The last of several properties with one name wins, as in the serializer.
    private static Dictionary<string, JsonElement> PropertiesOf(JsonElement value, StringComparer names)
    {
        var properties = new Dictionary<string, JsonElement>(names);
        foreach (var property in value.EnumerateObject())
            properties[property.Name] = property.Value;
        return properties;
    }

    private static int Likeness(JsonElement one, JsonElement other) => (one.ValueKind, other.ValueKind) switch
    {
        (JsonValueKind.Object, JsonValueKind.Object) => one.EnumerateObject()
            .Count(property => other.TryGetProperty(property.Name, out var value) && JsonElement.DeepEquals(property.Value, value)),
        (JsonValueKind.Array, JsonValueKind.Array) => 1,
        _ => 0,
    };

    /// <summary>What the type keeps of a stored value, which is what an unchanged value looks like afterwards.</summary>
    private static JsonElement Normalize(JsonElement stored, JsonTypeInfo type)
    {
        try
        {
            return JsonSerializer.SerializeToElement(stored.Deserialize(type), type);
        }
        catch (JsonException)
        {
            return stored;
        }
    }

    /// <summary>Finds for each element of an array the index that it had before; -1 for a new element.</summary>
    /// <remarks>Elements have no identity. An unchanged element is found anywhere. A changed one is the most similar of those that
    /// are missing at its place, and counts as new if it has no value in common with them.</remarks>
    private static int[] Match(JsonElement[] changed, JsonElement[] before)
    {
        var byText = before.Index().GroupBy(static old => old.Item.GetRawText(), static old => old.Index)
            .ToDictionary(static group => group.Key, static group => new Queue<int>(group));
        int[] origins =
            [.. changed.Select(one => byText.GetValueOrDefault(one.GetRawText())?.TryDequeue(out int at) == true ? at : -1)];
        var taken = origins.ToHashSet();
        for (int i = 0; i < changed.Length; i++)
        {
            if (origins[i] >= 0)
                continue;
            int first = 1 + origins.Take(i).TakeLast(MaxCandidates).LastOrDefault(static origin => origin >= 0, -1);
            var candidates = Enumerable.Range(first, Math.Min(MaxCandidates, before.Length - first))
                .TakeWhile(at => !taken.Contains(at));
            var (best, likeness) = candidates.Select(at => (at, Likeness(changed[i], before[at]))).DefaultIfEmpty()
                .MaxBy(static candidate => candidate.Item2);
            if (likeness > 0)
            {
                origins[i] = best;
                taken.Add(best);
            }
        }
        return origins;
    }

    private void Write(JsonElement changed, JsonElement stored, JsonTypeInfo? type)
    {
        switch (changed.ValueKind == stored.ValueKind ? type?.Kind : null, changed.ValueKind)
        {
            case (JsonTypeInfoKind.Object, JsonValueKind.Object) when ActualType(changed, stored, type!) is { } actual:
                WriteObject(changed, stored, actual);
                break;
            case (JsonTypeInfoKind.Dictionary, JsonValueKind.Object):
                WriteDictionary(changed, stored, TypeOf(type!.ElementType));
                break;
            case (JsonTypeInfoKind.Enumerable, JsonValueKind.Array)
                when TypeOf(type!.ElementType) is { Kind: not JsonTypeInfoKind.None } elements:
                WriteArray([.. changed.EnumerateArray()], [.. stored.EnumerateArray()], elements);
                break;
            default:
                changed.WriteTo(_writer);
                break;
        }
    }

    private void WriteObject(JsonElement changed, JsonElement stored, JsonTypeInfo type)
    {
        var names = _options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        // A property with JsonIgnore has neither a getter nor a setter.
        var declared = type.Properties.Where(static property => property.Get is not null || property.Set is not null)
            .ToLookup(static property => property.Name, names);
        var old = PropertiesOf(stored, names);
        _writer.WriteStartObject();
        foreach (var property in changed.EnumerateObject())
        {
            old.Remove(property.Name, out var before);
            var info = declared[property.Name].FirstOrDefault();
            _writer.WritePropertyName(property.Name);
            Write(property.Value, before, info is { CustomConverter: null } ? TypeOf(info.PropertyType) : null);
        }
        // With extension data, the type has seen all properties. A reference is replaced by its object, and is no property.
        bool hasUnknown = !type.Properties.Any(static property => property.IsExtensionData);
        var unknown = old.Where(one => hasUnknown && !declared.Contains(one.Key) && one.Key is not ("$id" or "$ref"));
        foreach (var (name, value) in unknown)
        {
            _writer.WritePropertyName(name);
            value.WriteTo(_writer);
        }
        _writer.WriteEndObject();
    }

    private void WriteDictionary(JsonElement changed, JsonElement stored, JsonTypeInfo? values)
    {
        var old = PropertiesOf(stored, StringComparer.Ordinal);
        _writer.WriteStartObject();
        foreach (var entry in changed.EnumerateObject())
        {
            _writer.WritePropertyName(entry.Name);
            Write(entry.Value, old.GetValueOrDefault(entry.Name), values);
        }
        _writer.WriteEndObject();
    }

    private void WriteArray(JsonElement[] changed, JsonElement[] stored, JsonTypeInfo elements)
    {
        // The elements are serialized alone on both sides, so that their indentation is the same.
        int[] origins = Match(
            [.. changed.Select(one => Normalize(one, elements))], [.. stored.Select(one => Normalize(one, elements))]);
        _writer.WriteStartArray();
        for (int i = 0; i < changed.Length; i++)
            Write(changed[i], origins[i] < 0 ? default : stored[origins[i]], elements);
        _writer.WriteEndArray();
    }

    /// <summary>The derived type that both objects have; null if the change has replaced the object by one of another
    /// type.</summary>
    private JsonTypeInfo? ActualType(JsonElement changed, JsonElement stored, JsonTypeInfo type)
    {
        if (type.PolymorphismOptions is not { } polymorphism)
            return type;
        string? discriminator = DiscriminatorOf(changed);
        if (discriminator != DiscriminatorOf(stored))
            return null;
        var derived = polymorphism.DerivedTypes.Where(one => one.TypeDiscriminator?.ToString() == discriminator);
        return discriminator is null ? type : TypeOf(derived.FirstOrDefault().DerivedType);

        string? DiscriminatorOf(JsonElement value) =>
            value.TryGetProperty(polymorphism.TypeDiscriminatorPropertyName, out var found) ? found.ToString() : null;
    }

    private JsonTypeInfo? TypeOf(Type? type) =>
        type is not null && _options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var info) ? info : null;
}
