using Coordination.Protocol;

namespace Coordination.Server.History;

/// <summary>How a subtree differed from the present at a zxid.</summary>
/// <param name="Znodes">The znodes that were changed since, parents first.</param>
/// <param name="Gaps">Why znodes are missing from the list.</param>
internal sealed record PastState(IReadOnlyList<PastZnode> Znodes, PastGaps Gaps)
{
    /// <summary>A deletion that had removed only a part of its subtree at that zxid; null if there is none.</summary>
    public SplitDeletion? Deletion { get; init; }
}

[Flags]
internal enum PastGaps
{
    None = 0,

    /// <summary>The log no longer contains all changes since the zxid. The list is empty.</summary>
    Trimmed = 1,

    /// <summary>The changes exceed the limits of a search. The list is empty.</summary>
    TooLarge = 2,

    /// <summary>The log does not contain the ACL of a changed znode, so the reader may not learn its name.</summary>
    UnknownAcl = 4,

    /// <summary>An ACL hides a changed znode of which the reader could know.</summary>
    Forbidden = 8,
}

/// <summary>A znode as it was at a zxid.</summary>
/// <param name="Existed">False if it was created later. Then the other properties have no meaning.</param>
internal sealed record PastZnode(string Path, bool Existed)
{
    public PastValue DataStatus { get; init; }

    /// <summary>The data if it is known; null for null data.</summary>
    public byte[]? Data { get; init; }

    public PastValue AclStatus { get; init; }

    public Acl[]? Acl { get; init; }

    /// <summary>Whether its path has had another ACL since. Null unless the znode was deleted, and from a silo of 0.8.0.</summary>
    public PastValue? LastAclStatus { get; init; }

    /// <summary>The newest of those ACLs, if it is known.</summary>
    public Acl[]? LastAcl { get; init; }

    /// <summary>Its session, its <see cref="Engine.Tree.EphemeralType"/>, or 0, which also stands for an unknown owner.</summary>
    public long Owner { get; init; }

    /// <summary>The zxid of its creation; 0 if the search has not reached that, or has not needed it.</summary>
    public long Czxid { get; init; }

    /// <summary>The time of its creation, if <see cref="Czxid"/> is known.</summary>
    public long Ctime { get; init; }
}

/// <summary>What is known of the data or the ACL that a znode had.</summary>
internal enum PastValue
{
    /// <summary>The znode still has it.</summary>
    Unchanged,
    Known,

    /// <summary>It was written before the part of the log that was searched.</summary>
    OutsideLog,

    /// <summary>The data needs the superuser, because its ACL is unknown. An ACL with password hashes needs the permission
    /// admin.</summary>
    Withheld,
}
