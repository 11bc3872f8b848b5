using Coordination.Protocol;

namespace Coordination.Engine.Quotas;

/// <summary>The limits that apply. As in ZooKeeper, a hard limit replaces the soft one.</summary>
internal static class AppliedLimits
{
    extension(QuotaLimits limits)
    {
        public QuotaLimit CountLimit =>
            limits.HardCount > -1 ? new(QuotaLimitKind.HardCount, limits.HardCount) : new(QuotaLimitKind.SoftCount, limits.Count);

        public QuotaLimit BytesLimit =>
            limits.HardBytes > -1 ? new(QuotaLimitKind.HardBytes, limits.HardBytes) : new(QuotaLimitKind.SoftBytes, limits.Bytes);
    }
}

/// <param name="Kind">What is limited.</param>
/// <param name="Max">The maximum usage; -1 for no limit.</param>
internal readonly record struct QuotaLimit(QuotaLimitKind Kind, long Max)
{
    public bool IsHard => Kind is QuotaLimitKind.HardCount or QuotaLimitKind.HardBytes;
}

internal enum QuotaLimitKind
{
    SoftCount,
    HardCount,
    SoftBytes,
    HardBytes,
}
