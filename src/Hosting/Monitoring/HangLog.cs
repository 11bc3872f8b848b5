using Coordination.Server.Background;

namespace Coordination.Hosting.Monitoring;

/// <summary>Logs the background tasks that hang, since they cannot do that themselves.</summary>
internal sealed partial class HangLog(BackgroundTasks tasks, TimeProvider time, ILogger<HangLog> logger)
{
    private static readonly TimeSpan _interval = TimeSpan.FromSeconds(5);

    private readonly HashSet<string> _logged = [];
    private HashSet<string> _suspected = [];

    /// <summary>Runs until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var own = tasks.Get("search for hanging tasks");
        while (true)
        {
            own.Progressed(_interval);
            await Task.Delay(_interval, time, cancellationToken);
            Check();
        }
    }

    // After a pause of the whole process, every task is overdue for a moment. So a task must hang at two checks in a row.
    public void Check()
    {
        HashSet<string> hanging = [];
        foreach (var task in tasks.All)
        {
            if (!task.IsHanging)
            {
                if (_logged.Remove(task.Name))
                    LogContinues(task.Name);
                continue;
            }
            hanging.Add(task.Name);
            if (_suspected.Contains(task.Name) && _logged.Add(task.Name))
                LogHangs(task.Name, task.FailingFor.TotalSeconds);
        }
        _suspected = hanging;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The background task \"{Task}\" has made no progress for {Seconds:0} s; check the disk or service that it uses")]
    private partial void LogHangs(string task, double seconds);

    [LoggerMessage(Level = LogLevel.Information, Message = "The background task \"{Task}\" makes progress again")]
    private partial void LogContinues(string task);
}
