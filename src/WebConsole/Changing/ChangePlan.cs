using System.Security.Cryptography;
using System.Text;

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

    public ReadOnlyMemory<byte> Data { get; init; }

    public CreateOptions Options { get; init; } = CreateOptions.Persistent;

    /// <summary>The new ACL, for <see cref="SetAcl"/>.</summary>
    public IReadOnlyList<Acl> Acl { get; init; } = [];

    /// <summary>The Stat of the znode that is changed, deleted or copied, as the user has seen it.</summary>
    public Stat Basis { get; init; }

    // New data is no reason to review an ACL again, but a new znode is.
    internal string Condition => $"{Operation} {Path} {(Operation == SetAcl ? Basis.Czxid : Basis.Mzxid)} {Basis.Aversion}";
}

/// <summary>Changes that the user reviews, and that are then applied in one transaction.</summary>
/// <param name="Summary">What will happen, in a sentence.</param>
/// <param name="Changes">The operations, in order.</param>
/// <param name="ResultPath">The znode that is shown afterwards.</param>
public sealed record ChangePlan(string Summary, IReadOnlyList<PlannedChange> Changes, string ResultPath)
{
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Likely mistakes. The user must accept them explicitly.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    public IReadOnlyList<DiffLine> Diff { get; init; } = [];

    /// <summary>Changes with each znode that the plan depends on. The confirmation contains it, so that only a reviewed plan is
    /// applied.</summary>
    public string Fingerprint => Convert.ToHexStringLower(SHA256.HashData(
        Encoding.UTF8.GetBytes(string.Join('\n', Changes.Select(static change => change.Condition)))));

    /// <summary>Applies all changes or none, and returns the znode to show.</summary>
    /// <param name="request">The request.</param>
    /// <param name="czxid">The czxid that the request's znode must have; null for any.</param>
    internal async Task<string> ApplyAsync(ConsoleRequest request, long? czxid = null)
    {
        // ZooKeeper's transactions cannot set an ACL.
        if (Changes is [{ Operation: PlannedChange.SetAcl } change])
        {
            var client = await request.GetClientAsync();
            await request.Services.Audit.RecordAsync(
                request, [(change.Operation, change.Path)],
                () => client.SetAclAsync(change.Path, change.Acl, change.Basis.Aversion, request.Token).AsTask());
            return ResultPath;
        }
        var last = await request.Services.Audit.RecordAsync(
            request, Changes.Select(static change => (change.Operation, change.Path)),
            () => CzxidCheck.CommitAsync(request, czxid, AddChanges));
        return Changes[^1].Options.Mode == CreateMode.PersistentSequential ? ((CreateResult)last).Path : ResultPath;
    }

    private void AddChanges(Transaction transaction)
    {
        foreach (var change in Changes)
        {
            _ = change.Operation switch
            {
                PlannedChange.Create => transaction.Create(change.Path, change.Data, change.Options),
                PlannedChange.SetData => transaction.SetData(change.Path, change.Data, change.Basis.Version),
                _ => transaction.Delete(change.Path, change.Basis.Version),
            };
        }
    }
}
