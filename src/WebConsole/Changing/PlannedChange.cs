using System.Security.Cryptography;
using System.Text;
using Coordination.Inspection.Copying;

namespace Coordination.WebConsole.Changing;

/// <summary>One operation of a <see cref="ChangePlan"/>.</summary>
/// <param name="Operation">Its name in the audit log.</param>
/// <param name="Path">The znode.</param>
public sealed record PlannedChange(string Operation, string Path)
{
    public const string Create = "create";
    public const string SetData = "setData";
    public const string SetAcl = "setAcl";
    public const string Delete = "delete";
    public const string RaiseCounter = "raiseCounter";

    // The header, the version or the flags with a time to live, and the lengths of the fields.
    private const int CreateOverhead = 33;
    private const int DeleteOverhead = 17;
    private const int AclEntryOverhead = 12;

    public ReadOnlyMemory<byte> Data { get; init; }

    /// <summary>The mode of a new znode. The ACL of these options is not used.</summary>
    public CreateOptions Options { get; init; } = CreateOptions.Persistent;

    /// <summary>The ACL of a new znode, or the new ACL.</summary>
    public IReadOnlyList<Acl> Acl { get; init; } = [];

    /// <summary>Entries that the znode has in addition, until a later operation removes them.</summary>
    public IReadOnlyList<Acl> TemporaryAcl { get; init; } = [];

    /// <summary>The Stat of the znode that is changed or deleted, as the user has seen it.</summary>
    public Stat Basis { get; init; }

    /// <summary>Whether the operation only completes an earlier one, so that the summary does not list it.</summary>
    public bool IsAuxiliary { get; init; }

    /// <summary>The counter, for <see cref="RaiseCounter"/>.</summary>
    internal CounterGap? Gap { get; init; }

    /// <summary>The bytes that a creation or a deletion takes in a transaction, without the root of the client.</summary>
    internal int Length => Operation is not (Create or Delete) ? 0
        : (Operation == Create ? CreateOverhead : DeleteOverhead) + Encoding.UTF8.GetByteCount(Path) + Data.Length
            + Acl.Concat(TemporaryAcl).Sum(static entry => AclEntryOverhead + Encoding.UTF8.GetByteCount($"{entry.Identity}"));

    // New data is no reason to review an ACL again, but a new znode is.
    internal string Condition => string.Join(
        ' ', Operation, Path, Operation == SetAcl ? Basis.Czxid : Basis.Mzxid, Basis.Aversion, Options.Mode, Options.TimeToLive,
        Convert.ToHexString(SHA256.HashData(Data.Span)), string.Join(',', Acl));
}
