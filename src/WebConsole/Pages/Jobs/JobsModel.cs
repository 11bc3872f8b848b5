using Coordination.Client.Recipes;
using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages.Jobs;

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
            report with { Jobs = [.. jobs.Select(static job => Job.Of(job.Status))] }, request.Query("search"),
            JobGrid.Of(request, jobs), page, pages);

        // The search does not add the results that a job's record lacks to the periods.
        async Task<(DistributedJobStatus Status, List<ResultName> Results)> CompleteAsync(DistributedJobStatus job)
        {
            if (await JobWorkflow.TryReadAsync(request, job.Path) is not { } status)
                return (job, []);
            var children = await PermittedReads.OrAsync<IReadOnlyList<string>>(
                [], () => OptionalRead.ChildrenAsync(client, job.Path, request.Token).AsTask());
            return (status, ResultName.Sort(children));
        }
    }
}
