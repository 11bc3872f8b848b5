using System.Text;

namespace Coordination.WebConsole.Reading;

/// <summary>The size of a znode with its descendants.</summary>
/// <param name="Path">The znode.</param>
/// <param name="Znodes">The number of znodes.</param>
/// <param name="DataBytes">The length of their data.</param>
/// <param name="MemoryBytes">An estimate of their memory: data, names, and the fields of each znode in a silo.</param>
public sealed record SubtreeSize(string Path, long Znodes, long DataBytes, long MemoryBytes);

/// <summary>The size of a subtree, and its largest children.</summary>
public sealed record SizeReport(SubtreeSize Total, IReadOnlyList<SubtreeSize> Largest, IReadOnlyList<string> Notes)
{
    public const int BytesPerZnode = 150;

    private const int MaxChildren = 50;

    internal static async Task<SizeReport> ReadAsync(ConsoleRequest request)
    {
        var scan = new TreeScan(request);
        var largest = new PriorityQueue<SubtreeSize, long>();
        Sum total = default, child = default;
        string childPath = "";
        await foreach (var znode in scan.ReadAsync(request.Path))
        {
            if (znode.Depth == 1)
            {
                EndChild();
                (child, childPath) = (default, znode.Path);
            }
            int data = znode.Stat?.DataLength ?? 0;
            int name = Encoding.UTF8.GetByteCount(znode.Name);
            total = total.With(data, name);
            child = child.With(data, name);
        }
        EndChild();
        var children = largest.UnorderedItems.Select(static item => item.Element)
            .OrderByDescending(static size => size.MemoryBytes).ThenBy(static size => size.Path, StringComparer.Ordinal);
        var page = await NamePages.TakeAsync(children.ToAsyncEnumerable(), static size => size.Path, MaxChildren, request.Token);
        return new SizeReport(total.For(request.Path), page.Items, scan.Notes);

        void EndChild()
        {
            if (childPath.Length == 0)
                return;
            if (largest.Count < MaxChildren)
                largest.Enqueue(child.For(childPath), child.Memory);
            else if (largest.Peek().MemoryBytes < child.Memory)
                largest.DequeueEnqueue(child.For(childPath), child.Memory);
        }
    }

    private readonly record struct Sum(long Znodes, long Data, long Memory)
    {
        public Sum With(int data, int name) => new(Znodes + 1, Data + data, Memory + data + name + BytesPerZnode);

        public SubtreeSize For(string path) => new(path, Znodes, Data, Memory);
    }
}
