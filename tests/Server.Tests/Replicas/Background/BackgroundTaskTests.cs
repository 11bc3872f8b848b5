using Coordination.Server.Background;

namespace Coordination.Server.Tests.Replicas.Background;

public sealed class BackgroundTaskTests
{
    private readonly ManualTimeProvider _time = new();

    [Fact]
    public void Task_is_stuck_while_it_keeps_failing()
    {
        var tasks = new BackgroundTasks(_time);
        var task = tasks.Get("checkpoint");
        tasks.Get("other").Succeeded();
        Assert.Same(task, tasks.Get("checkpoint"));

        task.Failed("the first cause");
        _time.Advance(BackgroundTask.StuckAfter - TimeSpan.FromTicks(1));
        task.Failed("the last\ncause");
        Assert.Empty(tasks.Stuck);
        _time.Advance(TimeSpan.FromTicks(1));
        Assert.Same(task, Assert.Single(tasks.Stuck));
        Assert.Equal(("the last cause", BackgroundTask.StuckAfter, 2), (task.Cause, task.FailingFor, task.Failures));

        task.Succeeded();
        Assert.Empty(tasks.Stuck);
        Assert.Equal((null, TimeSpan.Zero, 2), (task.Cause, task.FailingFor, task.Failures));
        task.Failed("another cause");
        Assert.Equal(TimeSpan.Zero, task.FailingFor);
    }
}
