using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Differences;

/// <summary>Wanted differences in the end of connections.</summary>
internal static class ConnectionDifferences
{
    /// <summary>ZooKeeper closes the connection of a session when another client tries to attach it, before it verifies the
    /// password.</summary>
    public static bool ExcuseWrongPassword(ItemPair pair)
    {
        if (pair.IsEqual || pair.Step is not AttachStep { Kind: AttachKind.WithWrongPasswordWhileConnected })
            return false;
        bool found = pair.Theirs.RemoveAll(
            item => item.Kind == ItemKind.End && !pair.Ours.Exists(ours => ours.Matches(item))) > 0;
        pair.LeavesDifferentStates |= found;
        return found;
    }

    /// <summary>ZooKeeper closes the connection of a client that has seen a later zxid; a standalone silo reports its session as
    /// expired.</summary>
    public static bool ExcuseAnotherHistory(ItemPair pair)
    {
        if (pair.IsEqual || pair.Step is not AttachStep { Kind: AttachKind.WithLaterZxid })
            return false;
        pair.Theirs.Clear();
        pair.Theirs.AddRange(pair.Ours);
        // A request for a new session succeeds.
        pair.LeavesDifferentStates |= pair.Ours.Exists(static item => item.Kind == ItemKind.Attached);
        return true;
    }

    /// <summary>Up to 3.9, any client can delete an empty container, whatever its ACL.</summary>
    public static bool ExcuseDeleteContainer(ItemPair pair)
    {
        if (pair.Step is not DeleteContainerRequest || !EndsUnimplemented(pair.Ours))
            return false;
        UseOurs(pair);
        return true;
    }

    /// <summary>Up to 3.8, ZooKeeper responds to a check outside of a multi. Later versions close the connection, as for any
    /// unknown operation.</summary>
    public static bool ExcuseLoneCheck(ItemPair pair)
    {
        if (pair.Step is not CheckRequest || !EndsUnimplemented(pair.Ours))
            return false;
        UseOurs(pair);
        return true;
    }

    private static bool EndsUnimplemented(List<Item> items) =>
        items.Exists(item => item.Error == ErrorCode.Unimplemented) && items[^1].Kind == ItemKind.End;

    private static void UseOurs(ItemPair pair)
    {
        pair.Theirs.Clear();
        pair.Theirs.AddRange(pair.Ours);
        pair.LeavesDifferentStates = true;
    }
}
