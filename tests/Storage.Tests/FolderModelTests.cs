using Coordination.Storage.Tests.Stores;

namespace Coordination.Storage.Tests;

public sealed class SegmentLogModelTests : LogModelTests
{
    private protected override IStoreUnderTest NewStore() => new FolderStore(reopens: true);
}

public sealed class SqliteCheckpointModelTests : CheckpointModelTests
{
    private protected override IStoreUnderTest NewStore() => new FolderStore();
}

public sealed class SegmentCompareAndAppendTests : CompareAndAppendTests
{
    private protected override IStoreUnderTest NewStore() => new FolderStore();
}
