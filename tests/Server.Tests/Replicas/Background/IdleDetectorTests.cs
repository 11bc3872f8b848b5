using Coordination.Server.Background;

namespace Coordination.Server.Tests.Replicas.Background;

public sealed class IdleDetectorTests
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(250);

    private readonly ManualTimeProvider _time = new();
    private readonly IdleDetector _idle = new();

    public IdleDetectorTests()
    {
        Assert.False(_idle.IsIdle(_time, out _));
        _time.Advance(IdleDetector.QuietTime);
    }

    [Theory]
    [InlineData(250, 1000)]
    [InlineData(3000, 3000)]
    public Task Idle_silo_pauses_for_at_least_a_second(int interval, int expected) =>
        ExpectEndAsync(_idle.PauseAsync(TimeSpan.FromMilliseconds(interval), _time, default), TimeSpan.FromMilliseconds(expected));

    [Fact]
    public async Task Pause_ends_one_interval_after_the_first_activity()
    {
        var pause = _idle.PauseAsync(s_interval, _time, default);
        _time.Advance(TimeSpan.FromMilliseconds(100));
        _idle.NoteActivity();
        await ExpectEndAsync(pause, s_interval);
        await ExpectEndAsync(_idle.PauseAsync(s_interval, _time, default), s_interval);
    }

    [Fact]
    public void Each_activity_restarts_the_quiet_time()
    {
        for (int i = 0; i < 3; i++)
        {
            _idle.NoteActivity();
            Assert.False(_idle.IsIdle(_time, out _));
            _time.Advance(IdleDetector.QuietTime - s_interval);
            Assert.False(_idle.IsIdle(_time, out _));
        }
        _time.Advance(s_interval);
        Assert.True(_idle.IsIdle(_time, out _));
    }

    [Fact]
    public async Task Idle_pause_can_be_cancelled()
    {
        using var stopping = new CancellationTokenSource();
        var pause = _idle.PauseAsync(s_interval, _time, stopping.Token);
        await stopping.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Wait.ForAsync(pause));
        Assert.False(_time.IsAnySetTo(IdleDetector.IdleInterval));
    }

    private Task ExpectEndAsync(Task pause, TimeSpan length)
    {
        Assert.True(_time.IsAnySetTo(length));
        _time.Advance(length);
        return Wait.ForAsync(pause);
    }
}
