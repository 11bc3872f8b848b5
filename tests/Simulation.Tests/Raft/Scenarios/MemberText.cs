using Coordination.Consensus;
using Coordination.Simulation.Tests.Raft.Members;

namespace Coordination.Simulation.Tests.Raft.Scenarios;

/// <summary>Formats the state of a member for the cases.</summary>
internal static class MemberText
{
    /// <summary>A server whose data folder was replaced has an apostrophe for each replacement.</summary>
    public static string Of(MemberId member) => member.Server + new string('\'', (int)member.Folder - 1);

    public static string Of(ScenarioMember member)
    {
        var text = new List<string> { $"{Of(member.Id)}" };
        if (member.Node is { } node)
        {
            text.Add($"{node.Role.ToString().ToLowerInvariant()} term={node.Term}");
            if (node.Leader != MemberId.None && node.Leader != node.Id)
                text.Add($"leader={Of(node.Leader)}");
        }
        else
        {
            text.Add("stopped");
        }
        text.Add("log:");
        if (member.Disk.Find(0) is null)
            text.Add("...");
        long commit = member.Node?.Committed.Index ?? member.Disk.State.Commit;
        var committed = member.Disk.Entries.Where(entry => entry.Id.Index <= commit);
        var others = member.Disk.Entries.Where(entry => entry.Id.Index > commit);
        text.AddRange(committed.Select(Of));
        text.Add("|");
        text.AddRange(others.Select(Of));
        return string.Join(' ', text);
    }

    private static string Of(Entry entry) => $"{entry.Id.Term}:{((TestEntry)entry).Text}";
}
