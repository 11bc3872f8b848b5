using System.Text;
using Coordination.Engine.Tree;
using Coordination.Inspection.Scheduling;
using Coordination.Protocol;
using Coordination.Server;

namespace Coordination.Hosting.Monitoring;

/// <summary>One search of the whole tree for queues, which can have any path. It holds the replica's lock only briefly.</summary>
internal sealed class QueueWalk(Replica replica)
{
    private const int ZnodesPerLock = 1024;

    private readonly Stack<Level> _levels = new();
    private readonly List<(Level Parent, string Name, Stat Stat)> _found = [];

    public async Task<QueueSurvey> RunAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var survey = new QueueSurvey(
            now, path => Task.FromResult(Read(path, static node => node?.Stat)),
            path => Task.FromResult(Read(path, static node => node?.ShareData() ?? default)));
        _levels.Push(Read("/", static root => new Level(root!, 0)));
        while (_levels.Count > 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Advance();
            foreach (var (parent, name, stat) in _found)
            {
                parent.Path ??= Encoding.UTF8.GetString(parent.Node.GetPath());
                survey.Visit(parent.Path, name, stat);
            }
            _found.Clear();
            await Task.Yield();
        }
        return survey;
    }

    private void Advance()
    {
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
        {
            for (int count = 0; count < ZnodesPerLock && _levels.TryPeek(out var level); count++)
            {
                if (level.Children.MoveNext())
                    Visit(level, level.Children.Current);
                else
                    _levels.Pop().Children.Dispose();
            }
        }
    }

    private void Visit(Level parent, Znode node)
    {
        int pathLength = parent.PathLength + 1 + node.Name.Length;
        if (node.IsDeleted || pathLength > QueueSurvey.MaxPathLength)
            return;
        if (QueueSurvey.MayConcern(node.Name))
            _found.Add((parent, Encoding.UTF8.GetString(node.Name), node.Stat));
        if (node.ChildCount > 0)
            _levels.Push(new Level(node, pathLength));
    }

    private T Read<T>(string path, Func<Znode?, T> read)
    {
        replica.Lock.YieldToWriter();
        using (replica.Lock.EnterRead())
            return read(replica.State.Tree.Find(Encoding.UTF8.GetBytes(path)));
    }

    private sealed record Level(Znode Node, int PathLength)
    {
        public IEnumerator<Znode> Children { get; } = Node.Children.TakeSnapshot().Children.GetEnumerator();

        public string? Path { get; set; }
    }
}
