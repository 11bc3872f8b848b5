using Coordination.Storage;
using Coordination.Storage.Backups.Changes;

namespace Coordination.Server.Backups;

/// <summary>Rows that a restore needs, and that no file has.</summary>
/// <param name="Before">The file with which the chain ends.</param>
/// <param name="After">The first file after the gap.</param>
/// <param name="End">The file with which the chain would end without the gap.</param>
internal sealed record ChainGap(CatalogFile Before, CatalogFile After, CatalogFile End)
{
    public string Description => $"the chain has a gap: no file has the writes between {Before} and {After.Name}";

    /// <summary>Whether a log continues the chain up to <see cref="End"/>, in the same history. The missing rows alone do not
    /// suffice, because a restore does not return from the log to the files.</summary>
    public async Task<bool> IsBridgedByAsync(ILogSource log, CancellationToken cancellationToken)
    {
        try
        {
            await foreach (var row in log.ReadAsync(Before.To, cancellationToken))
            {
                if (row.Position == End.To.Position)
                    return row.Checksum == End.To.Checksum;
            }
            return false;
        }
        catch (LogHistoryChangedException)
        {
            return false;
        }
    }
}
