using System.Diagnostics;
using Coordination.Inspection.Trees;

namespace Coordination.WebConsole.Reading;

/// <summary>Reads subtrees for a limited time, and reports what the result lacks.</summary>
internal sealed class TreeScan(ConsoleRequest request)
{
    private long _count;
    private long _unreadable;

    public TimeSpan TimeLimit { get; init; } = TimeSpan.FromSeconds(20);

    public bool IsTruncated { get; private set; }

    public List<string> Notes =>
    [
        .. IsTruncated ? [$"The result is incomplete: only {_count:N0} znodes were read in time. Choose a smaller subtree."] : None,
        .. _unreadable > 0 ? [$"The result lacks subtrees whose ACLs do not allow you to read them: {_unreadable:N0}."] : None,
    ];

    private static string[] None => [];

    public async IAsyncEnumerable<TreeZnode> ReadAsync(string root)
    {
        await request.Services.Scans.WaitAsync(request.Token);
        try
        {
            long started = Stopwatch.GetTimestamp();
            await foreach (var znode in request.Server.ReadTreeAsync(request, root))
            {
                if (znode.Stat is null)
                    _unreadable++;
                yield return znode;
                if (++_count % 1024 == 0 && Stopwatch.GetElapsedTime(started) > TimeLimit)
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
