using System.Text;
using Coordination.Engine.Checkpoint;
using Coordination.Migration;
using Coordination.Migration.Files;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>What an import reads from a data folder.</summary>
internal sealed class ImportedData
{
    /// <summary>The znodes, without those that a silo creates itself.</summary>
    public SortedDictionary<string, ModelZnode> Znodes { get; } = new(StringComparer.Ordinal);

    public Dictionary<long, SessionRecord> Sessions { get; } = [];

    public IReadOnlyList<string> Warnings { get; private set; } = [];

    public long LastZxid { get; private init; }

    public long FirstZxid { get; private init; }

    public static async Task<ImportedData> ReadAsync(params string[] folders)
    {
        var ensemble = new ZooKeeperFolders([.. folders.Select(static folder => ServerFolder.Open(folder, null))]);
        using var server = ensemble.LoadLatest(default);
        var import = new ServerImport(ensemble, server, DateTimeOffset.UtcNow);
        var data = new ImportedData { LastZxid = server.LastZxid, FirstZxid = import.Content.State.Zxid };
        await foreach (var delta in import.Content.Changes)
        {
            foreach (var (id, session) in delta.Sessions)
                data.Sessions.Add(id, session!);
            foreach (var change in delta.Znodes)
                data.Apply(change);
        }
        Assert.Equal(import.ZnodeCount, data.Znodes.Count);
        Assert.True(data.Znodes.Remove("/zookeeper/config"));
        Assert.True(data.Znodes.Remove("/zookeeper/extensions"));
        data.Warnings = import.FindWarnings();
        return data;
    }

    public void AssertEqual(ModelServer server, string what)
    {
        Assert.True(server.Zxid == LastZxid, $"{what}: zxid 0x{LastZxid:x} instead of 0x{server.Zxid:x}");
        Assert.Equal(
            server.Sessions.OrderBy(static session => session.Key),
            Sessions.ToDictionary(static session => session.Key, static session => session.Value.TimeoutMilliseconds)
                .OrderBy(static session => session.Key));
        var differences = server.Znodes.Keys.Union(Znodes.Keys)
            .Select(path => (Path: path, Expected: server.Znodes.GetValueOrDefault(path), Actual: Znodes.GetValueOrDefault(path)))
            .Where(static znode => znode.Expected != znode.Actual);
        Assert.True(!differences.Any(), $"{what}:\n{string.Join('\n', differences)}");
    }

    private void Apply(ZnodeChange change)
    {
        string path = Encoding.UTF8.GetString(change.Path.Span);
        if (change.Kind == ZnodeChangeKind.Patch)
            Znodes[path] = Znodes[path] with { Pzxid = change.Pzxid };
        else
            Znodes.Add(path, ModelZnode.Of(change));
    }
}
