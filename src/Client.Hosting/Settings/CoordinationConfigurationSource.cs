using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>A configuration source with either an existing client or one of its own.</summary>
internal sealed class CoordinationConfigurationSource(string path, TimeSpan loadTimeout, bool optional) : IConfigurationSource
{
    internal string Path => path;

    internal TimeSpan LoadTimeout => loadTimeout;

    /// <summary>Whether the application may start without the settings. No load can succeed without any time.</summary>
    internal bool IsOptional => optional || loadTimeout == TimeSpan.Zero;

    /// <summary>The existing client; null if the source has one of its own, or waits for that of the application.</summary>
    internal ICoordinationClient? Client { get; set; }

    /// <summary>Where the source's own client connects; null if it uses an existing one.</summary>
    internal ClientTarget? Target { get; set; }

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new CoordinationConfigurationProvider(this);
}
