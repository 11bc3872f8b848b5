using Coordination.Protocol;

namespace Coordination.Tool.Quotas;

/// <summary>The quota of a subtree.</summary>
/// <param name="Path">The subtree.</param>
/// <param name="Limits">Its limits.</param>
/// <param name="Usage">What it contains; its hard limits have no meaning.</param>
internal sealed record Quota(string Path, QuotaLimits Limits, QuotaLimits Usage);
