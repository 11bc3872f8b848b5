using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>The entry for which a job of <c>AddRecurringJobs</c> runs. It is a service in the scope of each attempt.</summary>
/// <param name="name">The key of the entry.</param>
/// <param name="settings">The values of the entry.</param>
public sealed class ConfiguredJob(string name, IConfiguration settings)
{
    /// <summary>The name of the job's znode. It is the key of the entry, as that was spelled when the job was created.</summary>
    public string Name { get; } = name ?? throw new ArgumentNullException(nameof(name));

    /// <summary>The schedule, the options and the application's own parameters, as they were when the attempt began.</summary>
    public IConfiguration Settings { get; } = settings ?? throw new ArgumentNullException(nameof(settings));
}

/// <summary>Passes the entry into the scope of an attempt.</summary>
internal sealed class ConfiguredJobScope
{
    internal ConfiguredJob? Job { get; set; }
}
