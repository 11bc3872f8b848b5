namespace Coordination.Client.Diagnostics;

/// <summary>A tag whose values come from the application, such as one for each of its tenants. Further values are <c>other</c>.
/// </summary>
/// <remarks>By default, OpenTelemetry keeps 2,000 series of an instrument, and merges all further ones without any tag.</remarks>
internal sealed class LimitedTag(string key, int maxValues)
{
    private readonly HashSet<string> _values = [];

    internal KeyValuePair<string, object?> Of(string value)
    {
        lock (_values)
        {
            if (_values.Count < maxValues)
                _values.Add(value);
            return new(key, _values.Contains(value) ? value : "other");
        }
    }
}
