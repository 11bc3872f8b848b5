using System.Text.Json.Serialization;

namespace Coordination.Client.Recipes;

/// <summary>The data of a group's znode: which member should have which partition.</summary>
/// <remarks>It is only a plan. The lock of a partition decides who owns it, so an outdated plan cannot cause two owners.</remarks>
/// <param name="Type">Always <c>partitions</c>.</param>
/// <param name="Members">The members, oldest first.</param>
/// <param name="Partitions">For each partition, indexes into <paramref name="Members"/>: the owner, then the standbys.</param>
internal sealed record PartitionAssignment(string Type, IReadOnlyList<AssignedMember> Members, IReadOnlyList<int[]> Partitions)
{
    internal const string TypeName = "partitions";

    internal static PartitionAssignment Empty { get; } = new(TypeName, [], []);

    internal static string MembersPath(string group) => $"{group}/members";

    internal static string OwnersPath(string group) => $"{group}/owners";

    internal static string LockPath(string group, int index) => FormattableString.Invariant($"{OwnersPath(group)}/{index}");

    /// <returns>Null if the data is something else.</returns>
    internal static PartitionAssignment? TryParse(ReadOnlySpan<byte> data) =>
        SchedulingJson.TryParse(data, SchedulingJson.Default.PartitionAssignment) is { Type: TypeName } assignment
        && assignment.Members.All(static member => member is { Weight: > 0 and <= PartitionGroupOptions.MaxWeight })
        && assignment.Partitions.All(replicas => replicas is [_, ..] && replicas.Distinct().Count() == replicas.Length
            && replicas.All(member => member >= 0 && member < assignment.Members.Count))
            ? assignment : null;
}

/// <summary>A member in an assignment.</summary>
/// <param name="Id">The name of its ephemeral znode. It differs in each session.</param>
/// <param name="Name">The name of the instance.</param>
/// <param name="Weight">The weight.</param>
internal sealed record AssignedMember(string Id, string Name, int Weight);

/// <summary>The data of a member's znode.</summary>
/// <param name="Name">The name of the instance.</param>
/// <param name="Weight">The weight.</param>
/// <param name="Partitions">The number of partitions that the member expects.</param>
internal sealed record MemberData(string Name, int Weight, int Partitions)
{
    /// <summary>The partitions whose callbacks from an earlier membership still ran when it joined; null for none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int[]? Hanging { get; init; }
}
