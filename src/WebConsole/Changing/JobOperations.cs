using Coordination.Client.Recipes;
using Coordination.Inspection.Scheduling;
using Coordination.WebConsole.Reading;
using static Microsoft.AspNetCore.Http.StatusCodes;

namespace Coordination.WebConsole.Changing;

/// <summary>Reads and operates the job of a request, with the permissions of its user.</summary>
internal static class JobOperations
{
    public static async Task<JobDetails> ReadAsync(ConsoleRequest request)
    {
        var (status, results) = await ReadStatusAsync(request);
        return new JobDetails(
            Job.Of(status), [.. results.Select(JobEnd.Of)], [.. status.Periods.Select(TickPeriod.Of)], status.ForgottenPeriods);
    }

    public static Task<(DistributedJobStatus Status, IReadOnlyList<JobResult> Results)> ReadStatusAsync(ConsoleRequest request) =>
        UseAsync(request, async job => (await job.GetStatusAsync(request.Token), await job.GetResultsAsync(request.Token)));

    /// <param name="request">The request.</param>
    /// <param name="field">Returns a parameter of the URL or a field of the form; null if it is missing.</param>
    public static async Task<Job> SendAsync(ConsoleRequest request, Func<string, string?> field)
    {
        try
        {
            // An unset variable in a script must not cancel all runs.
            if (field("tick") == "")
                throw new FormatException("the tick is empty");
            var command = new JobCommand(field("action") ?? "", field("tick") ?? "", field("from") ?? "", field("to") ?? "");
            command.Check();
            string operation = command.Action == "rerun-dependents" ? "rerunJobWithDependents" : $"{command.Action}Job";
            await request.Services.Audit.RecordAsync(
                request, [(operation, request.Path)], () => UseAsync(request, job => command.SendAsync(job, request.Token)));
        }
        catch (FormatException exception)
        {
            throw ConsoleException.BadRequest($"Nothing has changed: {exception.Message}.");
        }
        return await UseAsync(request, async job => Job.Of(await job.GetStatusAsync(request.Token)));
    }

    private static async Task<T> UseAsync<T>(ConsoleRequest request, Func<DistributedJobController, Task<T>> use)
    {
        try
        {
            return request.Path == "/"
                ? throw new InvalidDataException("The root is not a job")
                : await use(new DistributedJobController(await request.GetClientAsync(), request.Path));
        }
        catch (InvalidDataException exception)
        {
            throw new ConsoleException(Status404NotFound, $"{exception.Message}.");
        }
        catch (InvalidOperationException exception) when (exception is not ObjectDisposedException)
        {
            throw new ConsoleException(Status409Conflict, $"Nothing has changed: {exception.Message}.");
        }
    }
}
