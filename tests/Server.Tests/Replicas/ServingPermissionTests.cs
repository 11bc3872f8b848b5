namespace Coordination.Server.Tests.Replicas;

public sealed class ServingPermissionTests
{
    private readonly ManualTimeProvider _time = new();
    private readonly ServingPermission _permission;

    public ServingPermissionTests() => _permission = new ServingPermission(TimeSpan.FromSeconds(2), _time);

    [Fact]
    public void Silo_with_its_own_log_serves_until_revoked()
    {
        Assert.True(MayServeAfter(seconds: 3600));
        Assert.False(_permission.IsLogUnavailable(_permission.Now));
        _permission.Revoke();
        Assert.False(MayServeAfter(seconds: 0));
        _permission.SetLeaseEnd(long.MaxValue);
        Assert.False(MayServeAfter(seconds: 0));
    }

    [Fact]
    public void Silo_serves_only_with_valid_lease_and_fresh_replica()
    {
        _permission.SetLeaseEnd(_permission.Now + 8_000);
        _permission.SetFreshUntil(_permission.Now + 4_000);
        Assert.True(MayServeAfter(seconds: 3));
        Assert.False(MayServeAfter(seconds: 1));
        _permission.SetFreshUntil(long.MaxValue);
        Assert.True(MayServeAfter(seconds: 3));
        Assert.False(MayServeAfter(seconds: 1));
    }

    [Fact]
    public void Renewal_is_an_interruption_only_if_the_lease_had_expired()
    {
        _permission.SetLeaseEnd(_permission.Now + 8_000);
        Assert.True(MayServeAfter(seconds: 7));
        _permission.SetLeaseEnd(_permission.Now + 8_000);
        Assert.Equal(long.MinValue, _permission.LastInterruption);
        Assert.False(MayServeAfter(seconds: 9));
        _permission.SetLeaseEnd(_permission.Now + 8_000);
        Assert.Equal(_permission.Now, _permission.LastInterruption);
    }

    [Fact]
    public void Log_is_unavailable_after_a_tick_without_response()
    {
        _permission.LogResponded(_permission.Now);
        _time.Advance(TimeSpan.FromSeconds(2));
        Assert.False(_permission.IsLogUnavailable(_permission.Now));
        _time.Advance(TimeSpan.FromMilliseconds(1));
        Assert.True(_permission.IsLogUnavailable(_permission.Now));
        _permission.LogResponded(_permission.Now);
        Assert.False(_permission.IsLogUnavailable(_permission.Now));
        Assert.Equal(_permission.Now, _permission.LastInterruption);
    }

    private bool MayServeAfter(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        return _permission.MayServe(_permission.Now);
    }
}
