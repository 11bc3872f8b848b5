using System.Text;
using Coordination.Client;
using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Inspection.Copying;

/// <summary>What is copied of a znode.</summary>
/// <param name="Path">Its path.</param>
/// <param name="Data">Its data; the default value for null data.</param>
/// <param name="Acl">Its ACL.</param>
/// <param name="HasChildren">Whether children are copied, too.</param>
internal sealed record ZnodeContent(string Path, ReadOnlyMemory<byte> Data, IReadOnlyList<Acl> Acl, bool HasChildren = false)
{
    // The header, the flags or the version, and the lengths of the fields.
    private const int CreateOverhead = 64;
    private const int SetOverhead = 20;
    private const int AclEntryOverhead = 12;

    /// <summary>The ACL that allows everyone everything.</summary>
    public static IReadOnlyList<Acl> OpenAcl { get; } = [Protocol.Acl.Open];

    /// <summary>The number of its next sequential child; null if only the names of its children indicate it.</summary>
    public int? Counter { get; init; }

    /// <summary>When its source was created; null if that is unknown.</summary>
    public (long Zxid, long Time)? Creation { get; init; }

    /// <summary>The mode in which it is created. The ACL of these options is not used.</summary>
    public CreateOptions Options { get; init; } = CreateOptions.Persistent;

    /// <summary>Whether <see cref="Options"/> were read from its source, so that an existing znode must have them, too.</summary>
    public bool HasKnownType { get; init; }

    /// <summary>Whether it was read from a server or its past, and not from a file. Its null data then stays null, and its ACL
    /// counts as named by the caller.</summary>
    public bool IsCopy { get; init; }

    /// <summary>Whether the data is that of the existing znode, instead of <see cref="Data"/>.</summary>
    public bool KeepsData { get; init; }

    /// <summary>Whether the ACL is that of the existing znode, instead of <see cref="Acl"/>.</summary>
    public bool KeepsAcl { get; init; }

    /// <summary>For a restore: whether the earlier ACL is hidden, or older than the log. <see cref="Acl"/> is then void.</summary>
    public bool HasUnknownAcl { get; init; }

    /// <summary>For a restore of a deleted znode: the last ACL that its path has had; null if that is unknown.</summary>
    public IReadOnlyList<Acl>? LastAcl { get; init; }

    /// <summary>Whether a file names no ACL for it. An existing znode then keeps its ACL, and a new one gets that of its
    /// parent.</summary>
    public bool InheritsAcl { get; init; }

    /// <summary>Whether its ACL is that of an existing parent, and so lets the client create children if it can create this
    /// znode.</summary>
    public bool HasAclOfServer { get; init; }

    /// <summary>Whether the data is null. ZooKeeper distinguishes that from empty data.</summary>
    public bool HasNullData => Data.Equals(default);

    /// <summary>The data to pass to a client.</summary>
    public ReadOnlyMemory<byte> WrittenData => IsCopy && HasNullData ? NullData.Marker : Data;

    public bool HasOpenAcl => Acl is [var entry] && entry == Protocol.Acl.Open;

    /// <summary>An upper bound for the length of the request that creates it.</summary>
    public int CreateLength => CreateOverhead + Encoding.UTF8.GetByteCount(Path) + Data.Length
        + Acl.Sum(static entry => AclEntryOverhead + entry.Identity.Scheme.Length + Encoding.UTF8.GetByteCount(entry.Identity.Id));

    /// <summary>Whether it fits only if it is created without data, and then set. A set has no ACL, so an application can have
    /// stored more than a create can carry.</summary>
    public bool NeedsSeparateSet(int maxRequestLength) => CreateLength > maxRequestLength
        && CreateLength - Data.Length <= maxRequestLength
        && SetOverhead + Encoding.UTF8.GetByteCount(Path) + Data.Length <= maxRequestLength;

    /// <summary>Decodes data that people can read and edit; null if it is not UTF-8 or has control characters.</summary>
    public static string? TextOf(ReadOnlySpan<byte> data)
    {
        if (!System.Text.Unicode.Utf8.IsValid(data))
            return null;
        string text = Encoding.UTF8.GetString(data);
        return text.Any(static character => char.IsControl(character) && character is not ('\t' or '\n' or '\r')) ? null : text;
    }

    /// <summary>Whether two ACLs have the same entries.</summary>
    public static bool AreEqual(IReadOnlyList<Acl> one, IReadOnlyList<Acl> other) =>
        one.SequenceEqual(other) || one.ToHashSet().SetEquals(other);
}
