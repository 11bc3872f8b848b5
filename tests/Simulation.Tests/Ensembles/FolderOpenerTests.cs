using Coordination.Consensus;
using Coordination.Engine.Checkpoint;
using Coordination.Ensemble;
using Coordination.Ensemble.Copies;
using Coordination.Ensemble.Disk;
using Coordination.Ensemble.Messages;
using Coordination.Ensemble.Repairing;
using Coordination.Ensemble.Rows;
using Coordination.Ensemble.Servers;
using Coordination.Storage;
using Coordination.Storage.Folders;
using Coordination.Storage.Sqlite;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Simulation.Tests.Ensembles;

/// <summary>When a start keeps the id of a real folder, and when it gives the id up.</summary>
public sealed class FolderOpenerTests : IDisposable
{
    private readonly TemporaryDirectory _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Given_up_log_never_opens_again()
    {
        var id = await JoinAsync(isOtherVoter: true);
        GiveUp();
        Assert.NotEqual(id, await ReopenAsync());
        DataFiles.Copy(_folder.Combine("damaged/1"), _folder.Path);
        Assert.Contains("has given up", Assert.Throws<UnusableLogException>(Open).Message);
    }

    [Theory]
    [InlineData(null, "log.db")]
    [InlineData(null, "log.db", "checkpoint.db")]
    [InlineData("", "log.db")]
    [InlineData("damaged", "log.db", "checkpoint.db")]
    public async Task Folder_keeps_files_and_id_until_its_log_returns(string? content, params string[] names)
    {
        var id = await JoinAsync(isOtherVoter: true);
        using var elsewhere = new TemporaryDirectory();
        foreach (string name in names)
        {
            File.Move(_folder.Combine(name), elsewhere.Combine(name));
            if (content is not null)
                File.WriteAllText(_folder.Combine(name), content);
        }
        var before = ReadFiles();

        Assert.Throws<UnusableLogException>(Open);
        Assert.Throws<UnusableLogException>(Open);

        Assert.Equal(before, ReadFiles());
        foreach (string name in names)
            File.Move(elsewhere.Combine(name), _folder.Combine(name), overwrite: true);
        Assert.Equal(id, await ReopenAsync());

        List<(string, string)> ReadFiles() => [.. Directory.GetFiles(_folder.Path, "*", SearchOption.AllDirectories).Order()
            .Select(static path => (path, Convert.ToHexString(File.ReadAllBytes(path))))];
    }

    [Theory]
    [InlineData(PredecessorFile.Name)]
    [InlineData(CheckpointShrinker.CopyName)]
    [InlineData(DataFolder.RemindersName)]
    [InlineData("secret.new")]
    public async Task Other_file_stays_and_prevents_no_repair(string name)
    {
        var id = await JoinAsync(isOtherVoter: true);
        File.WriteAllText(_folder.Combine(name), "kept");
        File.WriteAllText(_folder.Combine("log.db"), "damaged");
        GiveUp();
        Assert.NotEqual(id, await ReopenAsync());
        Assert.Equal("kept", File.ReadAllText(_folder.Combine(name)));
    }

    [Fact]
    public async Task Interrupted_installation_keeps_the_id()
    {
        var id = await JoinAsync(isOtherVoter: true);
        Directory.CreateDirectory(_folder.Combine("accepted"));
        foreach (string name in (string[])["log.db", "checkpoint.db"])
            File.Move(_folder.Combine(name), _folder.Combine($"accepted/{name}"));
        Assert.Equal(id, await ReopenAsync());
    }

    [Fact]
    public async Task Only_voter_leaves_its_damaged_log_in_place()
    {
        await JoinAsync(isOtherVoter: false);
        File.WriteAllText(_folder.Combine("log.db"), "damaged");
        Assert.Throws<DataFolderException>(Open);
        Assert.Equal("damaged", File.ReadAllText(_folder.Combine("log.db")));
    }

    [Fact]
    public async Task Log_is_not_trimmed_while_the_checkpoint_is_damaged()
    {
        var folder = Open();
        folder.Found(Damage.Checkpoint, new LogCorruptException("damaged"));
        Assert.Equal(0, folder.Retained.First);
        folder.Restored(Damage.Checkpoint);
        Assert.Equal(long.MaxValue, folder.Retained.First);
        await folder.CloseAsync(Wait.Timeout);
    }

    private MemberFolder Open() => new FolderOpener(
        _folder.Path, server: 1, () => DataFolder.Open(_folder.Path, Genesis.State, Genesis.Znodes()), new FolderHealth(),
        new MemberLogger(NullLogger<EnsembleNode>.Instance)).Open().Folder;

    private void GiveUp() => MemberFile.Read(_folder.Path)!.GivenUp().Write(_folder.Path);

    private async Task<MemberId> ReopenAsync()
    {
        var folder = Open();
        await folder.CloseAsync(Wait.Timeout);
        return folder.Id;
    }

    private async Task<MemberId> JoinAsync(bool isOtherVoter)
    {
        var folder = Open();
        var servers = ServerList.Parse("1=a:1,2=b:1").Select(server => server with { IsVoter = server.Id == 1 || isOtherVoter });
        var state = new StoredState(1, MemberId.None, 0, new EnsembleState(Guid.Empty, 1, [.. servers], 0, []));
        folder.Write(new FolderWrite(null, default, [], state));
        await folder.CloseAsync(Wait.Timeout);
        return folder.Id;
    }
}
