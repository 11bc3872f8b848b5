using Coordination.WebConsole.Reading;

namespace Coordination.WebConsole.Pages;

/// <summary>The jobs and the groups of partitions whose paths contain a text.</summary>
public sealed record JobsModel(JobReport Report, string Search)
{
    internal static async Task<JobsModel> ReadAsync(ConsoleRequest request) =>
        new(await JobReport.ReadAsync(request, request.Query("search")), request.Query("search"));
}
