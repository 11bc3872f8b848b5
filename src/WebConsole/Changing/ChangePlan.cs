using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Changing;

/// <summary>Changes that the user reviews, and that <see cref="PlanWriter"/> then applies.</summary>
/// <param name="Summary">What will happen, in a sentence.</param>
/// <param name="Changes">The operations, in order.</param>
/// <param name="ResultPath">The znode that is shown afterwards.</param>
public sealed record ChangePlan(string Summary, IReadOnlyList<PlannedChange> Changes, string ResultPath)
{
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>Likely mistakes and losses. The user must accept them explicitly.</summary>
    public IReadOnlyList<string> Risks { get; init; } = [];

    /// <summary>The words with which the user accepts the risks.</summary>
    public string Consent { get; init; } = "Save anyway";

    public IReadOnlyList<DiffLine> Diff { get; init; } = [];

    /// <summary>For a restore: the first zxid of a deletion whose descendants it leaves out; null if there is none.</summary>
    public long? SubtreeDeletion { get; init; }

    /// <summary>Changes with everything that the plan writes or depends on. The confirmation contains it, so that only a reviewed
    /// plan is applied.</summary>
    public string Fingerprint => Convert.ToHexStringLower(SHA256.HashData(
        Encoding.UTF8.GetBytes(string.Join('\n', Changes.Select(static change => change.Condition).Concat(Risks)))));

    /// <summary>Applies the changes, and returns the znode to show.</summary>
    /// <param name="request">The request.</param>
    /// <param name="czxid">The czxid that the request's znode must have; null for any.</param>
    internal async Task<string> ApplyAsync(ConsoleRequest request, long? czxid = null)
    {
        var last = await new PlanWriter(request, await request.GetClientAsync(), czxid).WriteAsync(Changes);
        return Changes[^1].Options.Mode == CreateMode.PersistentSequential ? ((CreateResult)last!).Path : ResultPath;
    }
}
