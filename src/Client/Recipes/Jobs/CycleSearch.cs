using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Client.Recipes;

/// <summary>Finds ticks that wait for each other, without watching any job beyond the direct dependencies.</summary>
/// <remarks>If each job followed the waits to their end, a chain would cost a quadratic number of reads. So a search ends at a job
/// with a higher rank, and only the highest job of a cycle gets around it. That job must search after the cycle has closed. So the
/// rank begins with the round of the servers' clock in which a job has recorded its waits, and a job searches when its round is
/// over. A hash orders the jobs of one round, which makes the average search logarithmic. The other jobs of a cycle search without
/// ranks when their dependency reports it.</remarks>
internal sealed class CycleSearch(JobInstance instance, JobInputs inputs)
{
    private const string Reason = "itself, through a cycle of dependencies: ";
    private const int MaxLength = 100;
    private const int RoundMilliseconds = 2000;

    /// <summary>The jobs whose controls the inputs lack. The answers are valid only while this is empty.</summary>
    internal HashSet<string> Unread { get; } = [];

    /// <summary>The time until a search is due; null if none is.</summary>
    internal TimeSpan? Delay { get; private set; }

    /// <summary>Follows the waits at one time, not the options: a job may depend on the previous tick of its successor.</summary>
    /// <returns>What the tick waits for; null if no cycle was found.</returns>
    internal string? Find(string path, JobSnapshot dependency, DateTimeOffset tick)
    {
        if (!WaitsToStart(dependency, tick))
            return null;
        bool isReported = HasCycle(inputs.Job, tick) || HasCycle(dependency, tick);
        var untilSearch = TimeSpan.FromMilliseconds(RoundMilliseconds) - (instance.Uptime - instance.ControlSeenAt);
        List<string> chain = [inputs.Path, path];
        var link = new DatedControl(dependency.Control, dependency.ControlTime);
        while (link.Control.WaitOf(tick)?.Dependency is { } next && chain.Count <= MaxLength)
        {
            if (next == inputs.Path)
                return Reason + string.Join(" -> ", chain.Append(next));
            bool isOutranked = RankOf(chain[^1], link.Time).CompareTo(RankOf(inputs.Path, inputs.Job.ControlTime)) > 0;
            if (chain.Contains(next) || (isOutranked && !isReported))
                break;
            if (untilSearch > TimeSpan.Zero && !isReported)
            {
                Delay = untilSearch;
                break;
            }
            if (!inputs.Controls.TryGetValue(next, out link))
            {
                Unread.Add(next);
                break;
            }
            chain.Add(next);
        }
        return null;
    }

    private static bool WaitsToStart(JobSnapshot job, DateTimeOffset tick) => !job.Record.Forced.Contains(tick)
        && (job.State?.Next == tick || job.Control.Requests.Any(request => request.First == tick));

    private static bool HasCycle(JobSnapshot job, DateTimeOffset tick) =>
        job.Control.WaitOf(tick)?.Reason.StartsWith(Reason, StringComparison.Ordinal) == true;

    private static (long Round, long Hash) RankOf(string path, long time) =>
        (time / RoundMilliseconds, BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(path))));
}
