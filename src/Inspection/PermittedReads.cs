using Coordination.Client;
using Coordination.Client.Recipes;

namespace Coordination.Inspection;

/// <summary>Reads for reports that continue without the znodes that the user may not read.</summary>
internal static class PermittedReads
{
    /// <summary>Returns the result of a read, or a substitute if an ACL forbids the read.</summary>
    public static async Task<T> OrAsync<T>(T substitute, Func<Task<T>> read)
    {
        try
        {
            return await read();
        }
        catch (AccessDeniedException)
        {
            return substitute;
        }
    }

    /// <returns>Null if the znode does not exist or may not be read.</returns>
    public static Task<Znode?> DataAsync(ICoordinationClient client, string path, CancellationToken cancellationToken) =>
        OrAsync(null, () => OptionalRead.DataAsync(client, path, cancellationToken).AsTask());
}
