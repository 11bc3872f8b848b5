using Coordination.Compatibility.Tests.Differential.Comparing;
using Coordination.Compatibility.Tests.Differential.Steps;

namespace Coordination.Compatibility.Tests.Differential.Differences;

/// <summary>Wanted differences in replies.</summary>
internal static class ReplyDifferences
{
    /// <summary>ZooKeeper's response to auth can overtake the responses to earlier requests.</summary>
    public static bool ExcuseEarlyAuthentications(ItemPair pair)
    {
        if (pair.IsEqual || pair.Step is not BatchStep batch)
            return false;
        var labels = batch.Requests.OfType<AuthenticateRequest>().Select(request => request.ToString()).ToHashSet();
        var ours = pair.Ours.Select(item => labels.Contains(item.Label));
        if (labels.Count == 0 || ours.SequenceEqual(pair.Theirs.Select(item => labels.Contains(item.Label))))
            return false;
        MoveToEnd(pair.Ours, labels);
        MoveToEnd(pair.Theirs, labels);
        return true;
    }

    /// <summary>Up to 3.8.3, exists does not check the ACL. Silos check it and set no watch if reading is denied.</summary>
    public static bool ExcuseExists(ItemPair pair)
    {
        if (pair.IsEqual)
            return false;
        var exists = pair.Step.Parts().OfType<ReadRequest>()
            .Where(request => request.Operation == OperationCode.Exists).ToLookup(request => request.ToString());
        bool found = false;
        for (int i = 0; i < Math.Min(pair.Ours.Count, pair.Theirs.Count); i++)
        {
            var ours = pair.Ours[i];
            var theirs = pair.Theirs[i];
            if (ours.Label != theirs.Label || ours.Error != ErrorCode.NoAuth || theirs.Error != ErrorCode.Ok
                || !exists[ours.Label].Any(request => pair.History.MayDenyReading(request.Path)))
            {
                continue;
            }

            pair.Theirs[i] = ours;
            found = true;
            pair.LeavesDifferentStates |= exists[ours.Label].Any(request => request.Watch);
        }

        return found;
    }

    /// <summary>ZooKeeper 3.8 decodes create2 and createContainer in a multi as create, and returns no Stat.</summary>
    public static bool ExcuseCreatesInMulti(ItemPair pair)
    {
        if (pair.IsEqual)
            return false;
        bool found = false;
        for (int i = 0; i < Math.Min(pair.Ours.Count, pair.Theirs.Count); i++)
        {
            var ours = pair.Ours[i];
            var theirs = pair.Theirs[i];
            if (ours.Label != theirs.Label || !ours.Label.StartsWith("in multi: Create", StringComparison.Ordinal)
                || !ours.Text.StartsWith(theirs.Text.Replace("Ok Create ", "Ok Create2 ") + " czxid", StringComparison.Ordinal))
            {
                continue;
            }

            pair.Ours[i] = theirs;
            found = true;
        }

        return found;
    }

    /// <summary>ZooKeeper returns the identities of the scheme "auth" and of whoAmI in the order of a hash table.</summary>
    public static bool ExcuseOrderOfIdentities(ItemPair pair)
    {
        if (pair.IsEqual || !pair.History.HasAuthenticated)
            return false;
        bool found = false;
        for (int i = 0; i < Math.Min(pair.Ours.Count, pair.Theirs.Count); i++)
        {
            var ours = pair.Ours[i];
            var theirs = pair.Theirs[i];
            if (ours.Matches(theirs) || !ours.Text.Contains("acl=", StringComparison.Ordinal)
                || SortWords(ours.Text) != SortWords(theirs.Text))
            {
                continue;
            }

            pair.Theirs[i] = theirs with { Text = ours.Text };
            found = true;
        }

        return found;
    }

    private static string SortWords(string text) => string.Join(' ', text.Split(' ').Order(StringComparer.Ordinal));

    private static void MoveToEnd(List<Item> items, HashSet<string> labels)
    {
        var moved = items.FindAll(item => labels.Contains(item.Label));
        items.RemoveAll(item => labels.Contains(item.Label));
        items.AddRange(moved);
    }
}
