using System.Collections;

namespace Coordination.Hosting.Options.Images;

/// <summary>The variables and the folders of this process, which a ZooKeeper server may have had before.</summary>
/// <param name="variables">The environment.</param>
/// <param name="root">The folder in which the usual paths of the images begin.</param>
internal sealed class Container(IDictionary variables, string root = "/")
{
    /// <summary>The volume of our image; null outside of that image.</summary>
    public string? Volume => this["SILO_IMAGE_VOLUME"];

    public bool IsOurImage => Volume is not null;

    public IEnumerable<string> Names => variables.Keys.Cast<string>().Order(StringComparer.Ordinal);

    /// <summary>What each of the common images of ZooKeeper would make of the variables. The official one is first.</summary>
    public IReadOnlyList<ImageSettings> Images =>
        field ??= [OfficialImage.Translate(this), ConfluentImage.Translate(this), BitnamiImage.Translate(this)];

    /// <summary>The variables of those images that are set, with those that have a flag of the JVM for ZooKeeper.</summary>
    public IEnumerable<string> ZooKeeperVariables => Images
        .SelectMany(static image => image.Variables.Concat(image.Flags.Select(static flag => flag.Source!))).Distinct();

    /// <summary>The value of a variable; null if it is missing or empty.</summary>
    /// <remarks>Kubernetes sets ZOOKEEPER_CLIENT_PORT=tcp://10.0.0.1:2181 for a service that is named zookeeper-client.</remarks>
    public string? this[string name] =>
        (variables[name] as string)?.Trim() is { Length: > 0 } value && !value.StartsWith("tcp://", StringComparison.Ordinal)
            ? value : null;

    /// <summary>Whether a variable exists, even if it is empty.</summary>
    public bool Has(string name) => variables.Contains(name);

    public string PathOf(string usual) => root.TrimEnd('/') + usual;
}
