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
        UseAsync(request, async client =>
        {
            var job = new DistributedJobController(client, request.Path);
            return (await job.GetStatusAsync(request.Token), await job.GetResultsAsync(request.Token));
        });

    /// <summary>Carries out a command without a question, and returns the job.</summary>
    public static async Task<Job> SendAsync(ConsoleRequest request, Func<string, string?> field)
    {
        await OperateAsync(request, field, confirmFill: null);
        return Job.Of(await UseAsync(
            request, client => new DistributedJobController(client, request.Path).GetStatusAsync(request.Token)));
    }

    /// <param name="request">The request.</param>
    /// <param name="field">Returns a parameter of the URL or a field of the form; null if it is missing.</param>
    /// <param name="confirmFill">See <see cref="JobCommand.ConfirmFill"/>.</param>
    public static async Task<JobCommandResult> OperateAsync(
        ConsoleRequest request, Func<string, string?> field, Func<LargeFill, Task>? confirmFill)
    {
        try
        {
            // An unset variable in a script must not cancel all runs.
            if (field("tick") == "")
                throw new FormatException("the tick is empty");
            var command = new JobCommand(field("action") ?? "", field("tick") ?? "", field("from") ?? "", field("to") ?? "")
            {
                ConfirmFill = confirmFill,
            };
            command.Check();
            string operation = command.Action == "rerun-dependents" ? "rerunJobWithDependents" : $"{command.Action}Job";
            return await request.Services.Audit.RecordAsync(
                request, [(operation, request.Path)],
                () => UseAsync(request, client => command.SendAsync(client, request.Path, request.Token)),
                static (result, _) => result.Unchanged is null);
        }
        catch (FormatException exception)
        {
            throw ConsoleException.BadRequest($"Nothing has changed: {exception.Message}.");
        }
    }

    private static async Task<T> UseAsync<T>(ConsoleRequest request, Func<ICoordinationClient, Task<T>> use)
    {
        try
        {
            return request.Path == "/"
                ? throw new InvalidDataException("The root is not a job")
                : await use(await request.GetClientAsync());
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
