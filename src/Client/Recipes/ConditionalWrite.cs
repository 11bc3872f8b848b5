using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Sets the data of a znode only if it still has a version that was read.</summary>
/// <remarks>Once in 2^32 writes that version is -1, which the protocol takes for any version. All concurrent writers would succeed.
/// A transaction then checks that its own write has produced version 0.</remarks>
internal static class ConditionalWrite
{
    /// <exception cref="BadVersionException">The znode has another version.</exception>
    internal static async ValueTask<Stat> SetDataAsync(
        ICoordinationClient client, string path, ReadOnlyMemory<byte> data, int version, CancellationToken cancellationToken)
    {
        if (version != ICoordinationClient.AnyVersion)
            return await client.SetDataAsync(path, data, version, cancellationToken).ConfigureAwait(false);
        try
        {
            var transaction = client.BeginTransaction().SetData(path, data).Check(path, 0);
            var results = await transaction.CommitAsync(cancellationToken).ConfigureAwait(false);
            return ((SetDataResult)results[0]).Stat;
        }
        catch (TransactionFailedException failure)
        {
            throw failure.Reason;
        }
    }
}
