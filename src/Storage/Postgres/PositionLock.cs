using System.Globalization;

namespace Coordination.Storage.Postgres;

/// <summary>The advisory lock that an append holds for the position of its first row, so that other silos can wait for its
/// commit.</summary>
/// <remarks>PostgreSQL releases the locks of a transaction only after its synchronous standbys have the commit, and after other
/// sessions can see it. The lock affects only speed: a silo that has waited for it still reads what is committed. It has two keys
/// of 32 bits, and so never conflicts with the append lock, which has one key.</remarks>
internal static class PositionLock
{
    /// <summary>Returns a condition that is always true. An append only tries the lock, so a paused silo cannot block it.</summary>
    /// <param name="lockKey">The key of the cluster's advisory lock.</param>
    /// <param name="position">An expression of the type bigint.</param>
    public static string TryTake(long lockKey, string position) =>
        $"pg_try_advisory_xact_lock({Keys(lockKey, position)}) IS NOT NULL";

    /// <summary>Returns a statement that waits until no append has the lock.</summary>
    /// <inheritdoc cref="TryTake" path="/param"/>
    public static string Await(long lockKey, string position) => $"SELECT pg_advisory_xact_lock_shared({Keys(lockKey, position)})";

    private static string Keys(long lockKey, string position) =>
        string.Create(CultureInfo.InvariantCulture, $"{lockKey & int.MaxValue}, ({position} & {int.MaxValue})::int");
}
