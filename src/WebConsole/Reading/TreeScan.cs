using System.Diagnostics;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Reading;

/// <summary>Reads subtrees for a limited time, and reports what the result lacks.</summary>
internal sealed class TreeScan(ConsoleRequest request)
{
    private long _count;
    private long _unreadable;
    private string _firstUnreadable = "";

    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>Whether the data is read, too.</summary>
    public bool WithData { get; init; }

    public bool IsTruncated { get; private set; }

    public List<string> Notes
    {
        get
        {
            var notes = new List<string>();
            if (IsTruncated)
                notes.Add($"The result is incomplete: only {_count:N0} znodes were read in time. Choose a smaller subtree.");
            string others = _unreadable > 1 ? $" and {_unreadable - 1:N0} more" : "";
            if (_unreadable > 0)
                notes.Add($"The result lacks what you may not read: {_firstUnreadable}{others}.");
            return notes;
        }
    }

    public async IAsyncEnumerable<TreeZnode> ReadAsync(string root)
    {
        await request.Services.Scans.WaitAsync(request.Token);
        try
        {
            long started = Stopwatch.GetTimestamp();
            var znodes = WithData
                ? new TreeReader(await request.GetClientAsync()) { WithData = true }.ReadAsync(root, request.Token)
                : request.Server.ReadTreeAsync(request, root);
            await foreach (var znode in znodes)
            {
                if (znode.Stat is null && _unreadable++ == 0)
                    _firstUnreadable = znode.Path;
                yield return znode;
                if ((++_count % 1024 == 0 || WithData) && Stopwatch.GetElapsedTime(started) > TimeLimit)
                {
                    IsTruncated = true;
                    yield break;
                }
            }
        }
        finally
        {
            request.Services.Scans.Release();
        }
    }
}
