namespace Coordination.Compatibility.Tests.Released;

/// <summary>The data folder of a standalone silo of a release after the first.</summary>
[Trait("Length", "long")]
public abstract class StandaloneFolderTests(string release, string name = "folder") : ReleasedDataTests($"{release}/{name}.json.gz")
{
    private readonly TemporaryDirectory _folder = new();

    protected override SiloOptions Options => new() { DataDirectory = _folder.Path };

    public override async ValueTask InitializeAsync() => await ReleasedContents.ExtractAsync($"{release}/{name}.tgz", _folder);

    public override ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    public sealed class SecondRelease() : StandaloneFolderTests("d91c693");

    public sealed class ThirdRelease() : StandaloneFolderTests("bb7997ad");

    public sealed class FourthRelease() : StandaloneFolderTests("ad3b60ab");

    public sealed class FifthRelease() : StandaloneFolderTests("d4f0b3ed");

    public sealed class FifthReleaseWithLargeRows() : StandaloneFolderTests("d4f0b3ed", "large-folder");

    public sealed class SixthRelease() : StandaloneFolderTests("fda70cc3");

    public sealed class SixthReleaseWithValueFiles() : StandaloneFolderTests("fda70cc3", "values-folder");

    public sealed class SeventhRelease() : StandaloneFolderTests("5578a7aa");

    public sealed class SeventhReleaseWithValueFiles() : StandaloneFolderTests("5578a7aa", "values-folder");

    public sealed class EighthRelease() : StandaloneFolderTests("e62092d6");

    public sealed class EighthReleaseWithValueFiles() : StandaloneFolderTests("e62092d6", "values-folder");

    public sealed class NinthRelease() : StandaloneFolderTests("2a6ad46c");

    public sealed class NinthReleaseWithValueFiles() : StandaloneFolderTests("2a6ad46c", "values-folder");
}
