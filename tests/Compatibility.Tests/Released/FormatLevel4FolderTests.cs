namespace Coordination.Compatibility.Tests.Released;

/// <summary>The data folder of a standalone silo of the release d91c693.</summary>
[Trait("Length", "long")]
public sealed class FormatLevel4FolderTests() : ReleasedDataTests("d91c693/folder.json.gz")
{
    private readonly TemporaryDirectory _folder = new();

    protected override SiloOptions Options => new() { DataDirectory = _folder.Path };

    public override Task InitializeAsync() => ReleasedContents.ExtractAsync("d91c693/folder.tgz", _folder);

    public override Task DisposeAsync()
    {
        _folder.Dispose();
        return Task.CompletedTask;
    }
}
