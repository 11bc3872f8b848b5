using Coordination.Storage.Disks;

namespace Coordination.Storage.Tests;

/// <summary>Windows has its own implementation, which must behave like that of .NET.</summary>
public sealed class DiskRenameTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Move_replaces_a_file_only_if_requested()
    {
        string from = _folder.File("new"), to = _folder.File("old");
        File.WriteAllText(from, "new");
        File.WriteAllText(to, "old");
        Assert.StartsWith($"cannot rename {from} to {to}", Assert.Throws<IOException>(() => DiskRename.Move(from, to)).Message);
        Assert.Equal("old", File.ReadAllText(to));
        DiskRename.Move(from, to, overwrite: true);
        Assert.Equal("new", File.ReadAllText(to));
        Assert.Throws<FileNotFoundException>(() => DiskRename.Move(from, to, overwrite: true));
    }

    [Fact]
    public void Folder_with_a_long_path_is_moved_and_flushed()
    {
        string parent = _folder.File(Path.Combine(new string('a', 150), new string('b', 150)));
        Directory.CreateDirectory($"{parent}/from");
        DiskRename.MoveFolder($"{parent}/from", $"{parent}/to");
        DiskSync.FlushFolder(parent);
        Assert.Equal("to", Path.GetFileName(Assert.Single(Directory.GetDirectories(parent))));
        Assert.ThrowsAny<IOException>(() => DiskSync.FlushFolder($"{parent}/from"));
    }
}
