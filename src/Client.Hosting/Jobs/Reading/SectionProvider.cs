using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Hosting;

/// <summary>Stands for all providers of a section whose root is unknown. Unlike a chained configuration, it keeps empty
/// values.</summary>
internal sealed class SectionProvider(IConfiguration section) : IConfigurationProvider
{
    public bool TryGet(string key, out string? value)
    {
        value = section[key];
        return value is not null;
    }

    public void Set(string key, string? value) => section[key] = value;

    public IChangeToken GetReloadToken() => section.GetReloadToken();

    public void Load()
    {
        // The root loads its own providers.
    }

    public IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        (parentPath is null ? section : section.GetSection(parentPath)).GetChildren().Select(static child => child.Key)
            .Concat(earlierKeys);

    public override string ToString() => "configuration";
}
