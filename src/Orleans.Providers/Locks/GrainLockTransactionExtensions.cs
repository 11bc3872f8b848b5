namespace Coordination.Client.Recipes;

/// <summary>Fences a <see cref="Transaction"/> with the lock of a grain.</summary>
public static class GrainLockTransactionExtensions
{
    /// <summary>Adds a check that a grain still holds its lock. If it does not, the transaction fails with a
    /// <see cref="LockLostException"/>.</summary>
    public static Transaction CheckHeld(this Transaction transaction, GrainLock held)
    {
        ArgumentNullException.ThrowIfNull(transaction);
        ArgumentNullException.ThrowIfNull(held);
        return transaction.CheckHeld(held.Path, held.FencingToken);
    }
}
