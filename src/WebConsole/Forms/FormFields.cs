using Microsoft.Extensions.Primitives;

namespace Coordination.WebConsole.Forms;

/// <summary>The fields that a browser has sent.</summary>
public sealed record FormFields(IReadOnlyDictionary<string, StringValues> All)
{
    public static FormFields None { get; } = new(new Dictionary<string, StringValues>());

    /// <summary>The first value of a field; empty if it is missing.</summary>
    public string this[string name] => Find(name) ?? "";

    /// <returns>Null if the field is missing.</returns>
    public string? Find(string name) => All.GetValueOrDefault(name).FirstOrDefault();

    public bool Has(string name) => All.ContainsKey(name);

    public FormFields Without(params string[] names) => new(All.Where(field => !names.Contains(field.Key)).ToDictionary());

    public FormFields With(string name, string value) => new(new Dictionary<string, StringValues>(All) { [name] = value });
}
