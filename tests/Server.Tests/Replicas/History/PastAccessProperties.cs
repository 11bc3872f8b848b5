using Coordination.Engine.Requests;
using Coordination.Server.History;

namespace Coordination.Server.Tests.Replicas.History;

/// <summary>Compares what Bob reads of a random past with what he could read.</summary>
public sealed class PastAccessProperties(ITestOutputHelper output) : PastAccessTest
{
    [Fact]
    public async Task Past_has_no_secret_and_no_silent_gap()
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        var random = new Random(seed);
        for (int round = 0; round < 40; round++)
        {
            var model = new Model($"/{round}", random);
            await WriteRandomlyAsync(model, random);
            await TrimAndStartAsync();
            model.Changes.Clear();
            bool wasTopOpen = model.IsOpenOrMissing(model.Top);
            await WriteRandomlyAsync(model, random);

            string[] replay = await ReplayAsync(model.Top, Bob).ToArrayAsync();
            string[] history = [.. await ListHistoryAsync(model.Top, Bob)];
            string[] paged = [.. await ListHistoryAsync(model.Top, Bob, new HistoryLimits { PageCost = random.Next(1, 1000) })];
            // Only the history leaves out the children of a top that Bob may not list, or whose ACL is unknown.
            bool couldList = wasTopOpen && !model.Changes.Exists(change => change.Path == model.Top
                && (!change.WasOpen || change.Name.StartsWith("Deleted", StringComparison.Ordinal)));
            Assert.Equal(replay.Where(line => line != Gap).Where(IsCompared), history.Where(IsCompared));
            Assert.Subset(replay.ToHashSet(), history.ToHashSet());
            if (!model.IsOpenOrMissing(model.Top))
                Assert.DoesNotContain(history.Concat(paged), line => line.Contains($"{model.Top}/"));
            Assert.Subset(paged.Select(NameOf).ToHashSet(), history.Select(NameOf).ToHashSet());
            var readable = model.Changes.FindAll(change => change.WasOpen);
            var allowed = readable.FindAll(change => change.Znode.IsOpen && model.IsOpenOrMissing(change.Path));
            var values = history.Concat(paged).SelectMany(line => line.Split(' ')).Where(word => word.StartsWith('v'));
            Assert.Subset(allowed.SelectMany(change => change.Values).ToHashSet(), values.ToHashSet());
            if (!replay.Contains(Gap))
                Assert.All(readable, change => Assert.Contains(change.Name, replay.Select(NameOf)));
            string[] all = await ReplayAsync(model.Top, Super).ToArrayAsync();
            Assert.Equal(model.Changes.Select(change => change.Name), all.Select(NameOf));

            bool IsCompared(string line) => couldList || !line.Contains($"{model.Top}/");
        }
    }

    private static string NameOf(string line) => line.Split(':')[0];

    private async Task WriteRandomlyAsync(Model model, Random random)
    {
        for (int left = random.Next(1, 9); left > 0; left--)
            await WriteAsync(Alice, random.Next(3) == 0 ? Writes.Multi(model.Next(), model.Next(), model.Next()) : model.Next());
    }

    private sealed record ModelChange(string Name, string Path, ModelZnode Znode, bool WasOpen, string[] Values);

    private sealed class ModelZnode
    {
        public required string Data { get; set; }

        public required bool IsOpen { get; set; }
    }

    private sealed class Model(string top, Random random)
    {
        private readonly Dictionary<string, ModelZnode> _znodes = [];
        private int _values;

        public string Top => top;

        public List<ModelChange> Changes { get; } = [];

        public bool IsOpenOrMissing(string path) => _znodes.GetValueOrDefault(path)?.IsOpen != false;

        public WriteOperation Next()
        {
            string path = _znodes.Count == 0 ? top : random.GetItems([top, $"{top}/a", $"{top}/b"], 1)[0];
            string data = $"v{_values++}";
            bool isOpen = random.Next(3) > 0;
            if (!_znodes.TryGetValue(path, out var znode))
            {
                Record("Created", _znodes[path] = new ModelZnode { Data = data, IsOpen = isOpen }, data);
                return Create(path, data, isOpen ? Open : Closed);
            }
            switch (random.Next(3))
            {
                case 0 when path != top || _znodes.Count == 1:
                    _znodes.Remove(path);
                    Record("Deleted", znode, znode.Data);
                    return Writes.Delete(path);
                case 1:
                    znode.IsOpen = isOpen;
                    Record("AclSet", znode, znode.Data);
                    return SetAcl(path, isOpen ? Open : Closed);
                default:
                    Record("DataSet", znode, znode.Data, data);
                    znode.Data = data;
                    return Writes.Set(path, data);
            }

            void Record(string kind, ModelZnode changed, params string[] values) =>
                Changes.Add(new ModelChange($"{kind} {path}", path, changed, changed.IsOpen, values));
        }
    }
}
