using Coordination.Providers.Records;
using Orleans;

namespace Coordination.Providers.Reminders;

/// <summary>A call that reads the reminders in a range of hashes. The range excludes its beginning and wraps around. If both ends
/// are equal, it is the whole ring.</summary>
internal sealed class RangeRead(uint begin, uint end)
    : TaskCompletionSource<ReminderTableData>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    private const int BitsBelowBucket = 32 - 4 * ZnodeLayout.BucketDigits;

    public bool Contains(uint hash) => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end;

    // The bucket's last hash is in the range, or the range's last hash is in the bucket.
    public bool Overlaps(uint bucket) => Contains(((bucket + 1) << BitsBelowBucket) - 1) || end >> BitsBelowBucket == bucket;
}
