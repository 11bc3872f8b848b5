using Coordination.Hosting.Options;
using Coordination.Server.Cluster;
using Coordination.Storage;
using Coordination.Storage.Disks;
using Orleans.Runtime;

namespace Coordination.Silo;

/// <summary>Converts a fatal failure to one line for the operator.</summary>
internal static class StartFailure
{
    public static string Line(Exception failure) => string.Join(' ', TextOf(failure).Split(
        ['\r', '\n'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries));

    private static string TextOf(Exception failure) => failure switch
    {
        LogCorruptException when DiskDamage.IsReadError(failure) => $"{failure.Message}; the data may be intact: check the disk",
        LogCorruptException => $"{failure.Message}; the data was not changed. If it cannot be repaired, restore a backup. "
            + "'coordination backup FILE --data-dir DIR --accept-loss' saves what is intact in a folder",
        OptionException or DataFolderException or DatabaseException or LogUnavailableException or LogHistoryChangedException
            or SiloIsolatedException or UnsupportedSiloException or IOException or UnauthorizedAccessException
            or InvalidDataException or OrleansException or OrleansConfigurationException or PlatformNotSupportedException =>
            FullVolume.Explain(failure),
        // For an unexpected failure, the type can be the only hint at the cause.
        _ => $"unexpected error: {failure.Message} ({failure.GetType().Name})",
    };
}
