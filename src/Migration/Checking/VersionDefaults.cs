using Coordination.Migration.Files;

namespace Coordination.Migration.Checking;

/// <summary>Finds the defaults of a running ZooKeeper that silos do not have. A zoo.cfg does not show its version, so silos use
/// those of 3.9.</summary>
internal static class VersionDefaults
{
    private const string NeverUsed = "znode.container.maxNeverUsedIntervalMs";

    /// <param name="version">The reported version, such as <c>3.10.0-1a2b, built on …</c>; null if unknown.</param>
    /// <param name="settings">The settings of the server.</param>
    /// <param name="hasOption">Whether the silo's own options replace a setting.</param>
    public static IEnumerable<Finding> Find(string? version, ZooCfg settings, Func<string, bool> hasOption)
    {
        if (!Version.TryParse(version?.Split('-', ',')[0], out var number) || number < new Version(3, 10))
            yield break;
        if (settings["admin.enableServer"] is null)
        {
            yield return new Finding(
                "admin.enableServer",
                $"ZooKeeper {number} has no AdminServer by default, but a silo opens its HTTP port. Set it to false or true");
        }
        if (settings[NeverUsed] is null && !hasOption(NeverUsed))
        {
            yield return new Finding(
                NeverUsed,
                $"ZooKeeper {number} deletes a container that never had a child after five minutes, but a silo keeps it. "
                + "Set --container-max-never-used 5m");
        }
    }
}
