using System.Text;
using Coordination.Engine.Log;
using Coordination.Engine.Watches;
using Coordination.Testing.States;

namespace Coordination.Engine.Tests.Properties;

/// <summary>Clients cannot read the changes of a partially applied entry.</summary>
public sealed class IncrementalApplyProperties(ITestOutputHelper output)
{
    private static readonly string[] s_paths =
    [
        "", "/", "/missing", "/zookeeper", "/zookeeper/quota", "/a0000000000",
        .. from first in new[] { "/a", "/b" } from second in new[] { "", "/a", "/b", "/é" } from third in new[] { "", "/a", "/b" }
           select first + second + third,
    ];

    [Trait("Length", "long")]
    [Fact]
    public void Settled_paths_show_previous_state_until_entry_is_applied() =>
        PropertyRun.ForAll(output, 150, 300, Histories.All, history =>
        {
            using var silo = new WritingSilo(batches: true, reusesValidator: true);
            silo.Execute(history);
            var atOnce = new Applied();
            var incremental = new Applied();
            var random = new Random(history.Length);
            foreach (byte[] body in silo.Log)
            {
                var reader = new BatchReader(body);
                while (reader.TryRead(out var entry))
                {
                    WatchSome(atOnce, incremental, random);
                    atOnce.State.Apply(entry, atOnce.Results);
                    incremental.ApplyIncrementally(entry);
                    Assert.Equal(atOnce.Results, incremental.Results);
                    Assert.Equal(atOnce.Watcher.Events, incremental.Watcher.Events);
                    Assert.Equal(atOnce.State.Watches.Count, incremental.State.Watches.Count);
                }
            }
            Assert.Equal(StateText.Of(atOnce.State, silo.Log), StateText.Of(incremental.State, silo.Log));
        });

    [Fact]
    public void Small_entries_are_not_applied_incrementally()
    {
        using var silo = new WritingSilo(batches: true, reusesValidator: true);
        silo.Execute([]);
        foreach (byte[] body in silo.Log)
        {
            var reader = new BatchReader(body);
            while (reader.TryRead(out var entry))
                Assert.False(IncrementalApply.IsLong(entry));
        }
    }

    private static void WatchSome(Applied one, Applied other, Random random)
    {
        for (int times = random.Next(3); times > 0; times--)
        {
            byte[] path = Encoding.UTF8.GetBytes(s_paths[random.Next(s_paths.Length)]);
            var kind = (WatchKind)random.Next(4);
            one.State.Watches.Add(kind, path, one.Watcher);
            other.State.Watches.Add(kind, path, other.Watcher);
        }
    }

    private sealed class Applied
    {
        public CoordinationState State { get; } = CheckpointRows.Genesis().Load();

        public TestWatcher Watcher { get; } = new();

        public List<ChangeResult> Results { get; } = [];

        public void ApplyIncrementally(in LogEntry entry)
        {
            if (entry.Change.Kind is not (EntryKind.Multi or EntryKind.CloseSession))
            {
                State.Apply(entry, Results);
                return;
            }
            string[] before = Array.ConvertAll(s_paths, Show);
            int events = Watcher.Events.Count;
            var apply = State.BeginIncremental(entry, Results);
            bool isDone;
            do
            {
                isDone = apply.TryComplete(1);
                for (int i = 0; i < s_paths.Length; i++)
                    Assert.True(!State.IsSettled(Encoding.UTF8.GetBytes(s_paths[i])) || before[i] == Show(s_paths[i]), s_paths[i]);
                Assert.True(State.HasPartialEntry && State.LastZxid < entry.Header.Zxid);
                // When the first event is sent, all changes must be made.
                if (Watcher.Events.Count > events)
                    events = CheckIsChanged(entry);
            }
            while (!isDone);
            apply.End();
            Assert.False(State.HasPartialEntry);
        }

        // Deleted znodes are missing, and changed ones have the zxid of the entry, so none of them is settled.
        private int CheckIsChanged(in LogEntry entry)
        {
            foreach (var change in entry.Change.Items)
                Assert.False(State.IsSettled(change.Path.Span), "an event was sent before all changes of its entry were made");
            return int.MaxValue;
        }

        private string Show(string path) => State.Tree.Find(Encoding.UTF8.GetBytes(path)) is { } node
            ? $"{node.Stat} {Convert.ToHexString(node.Data)} {node.HasData} "
                + $"{Convert.ToHexString(State.Tree.Acls.EncodedOf(node.AclId))} "
                + string.Join(',', NamesOf(node))
            : "nothing";

        private static IEnumerable<string> NamesOf(Tree.Znode node)
        {
            var names = new List<string>();
            foreach (var child in node.Children)
                names.Add(Encoding.UTF8.GetString(child.Name));
            return names;
        }
    }
}
