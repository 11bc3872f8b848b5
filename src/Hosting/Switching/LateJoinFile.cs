using System.Text;
using Coordination.Ensemble.Switching;
using Coordination.Storage.Disks;

namespace Coordination.Hosting.Switching;

/// <summary>The file in the data folder of a silo that joins without locking ZooKeeper's folder. It has the zxid and the epoch of
/// the import, and exists until the silo serves. ZooKeeper can run on that folder while the silo is stopped, and a member votes at
/// once, so each start must be able to compare the two.</summary>
internal sealed class LateJoinFile(string folder)
{
    private readonly string _path = Path.Combine(folder, "late-join");

    /// <returns>Null without the file. An incomplete one is that of a silo that has not become a member.</returns>
    public SwitchState? Read(string voters) =>
        File.Exists(_path) && File.ReadAllText(_path).Split('\n') is [var first, var second, ""]
            && long.TryParse(first, out long zxid) && long.TryParse(second, out long epoch)
                ? new SwitchState(SwitchStage.Used, voters)
                {
                    Origin = new SwitchOrigin(zxid, epoch, ExtraSessionMilliseconds: 0),
                    AwaitsService = true,
                }
                : null;

    /// <summary>Writes the file durably, or deletes it if nothing is left to compare.</summary>
    public void Store(SwitchState state)
    {
        if (state is { AwaitsService: true, Origin: { } origin })
        {
            using var file = PrivateFiles.Open(_path, FileMode.Create);
            file.Write(Encoding.ASCII.GetBytes(FormattableString.Invariant($"{origin.Zxid}\n{origin.Epoch}\n")));
            DiskSync.Flush(file);
            DiskSync.FlushFolder(folder);
        }
        else if (File.Exists(_path))
        {
            File.Delete(_path);
            DiskSync.FlushFolder(folder);
        }
    }
}
