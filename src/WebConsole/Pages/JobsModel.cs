using Coordination.Client.Recipes;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>A page of the jobs, and the groups of partitions, whose paths contain a text.</summary>
public sealed record JobsModel(JobReport Report, string Search, JobGrid Grid, int Page, int Pages)
{
    private const int PageSize = 50;

    internal static async Task<JobsModel> ReadAsync(ConsoleRequest request)
    {
        var (report, all) = await JobReport.ReadAllAsync(request, request.Query("search"));
        int pages = Math.Max(1, (all.Count + PageSize - 1) / PageSize);
        int page = Math.Min(pages, request.Number("page", 1, 1, int.MaxValue));
        var client = await request.GetClientAsync();
        var jobs = await Task.WhenAll(all.Skip((page - 1) * PageSize).Take(PageSize).Select(CompleteAsync));
        return new JobsModel(
            report with { Jobs = [.. jobs.Select(Job.Of)] }, request.Query("search"), JobGrid.Of(request, jobs), page, pages);

        // The search does not add the results of released instances to the periods.
        async Task<DistributedJobStatus> CompleteAsync(DistributedJobStatus job)
        {
            try
            {
                return await new JobZnodes(client, job.Path).ReadAsync(null, request.Token) is { State: not null } snapshot
                    ? JobEvaluator.StatusOf(job.Path, snapshot, DateTimeOffset.UtcNow)
                    : job;
            }
            catch (Exception exception) when (
                exception is NoNodeException or AccessDeniedException or InvalidDataException or ArgumentException)
            {
                return job;
            }
        }
    }
}
