using Coordination.Server.Background;
using Coordination.Storage;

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

    [Fact]
    public void Task_hangs_while_its_next_step_is_overdue()
    {
        var task = new BackgroundTask("checkpoint", _time);
        var pause = TimeSpan.FromMinutes(5);
        task.Progressed(pause);
        _time.Advance(pause + task.MaxStep);
        Assert.Equal((false, null, TimeSpan.Zero), (task.IsStuck, task.Problem, task.FailingFor));

        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal((true, BackgroundTask.Hangs), (task.IsStuck, task.Problem));
        Assert.Equal(task.MaxStep + TimeSpan.FromHours(1), task.FailingFor);

        task.Progressed();
        Assert.Equal((false, null, TimeSpan.Zero), (task.IsStuck, task.Problem, task.FailingFor));
        task.Idle();
        _time.Advance(TimeSpan.FromDays(1));
        Assert.False(task.IsStuck);
    }
}
