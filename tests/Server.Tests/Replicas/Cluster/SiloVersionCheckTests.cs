using Coordination.Server.Cluster;
using Coordination.Storage;

namespace Coordination.Server.Tests.Replicas.Cluster;

public sealed class SiloVersionCheckTests
{
    private static readonly SiloRecord s_old = new(new SiloEntry(Guid.NewGuid(), "old:2181", SiloRole.Participant, 7), 2, 2, 5);

    private readonly SiloVersionCheck _check = new();

    [Fact]
    public void Entry_of_a_stopped_silo_is_accepted_also_in_a_new_term()
    {
        _check.Observe([s_old]);
        _check.Observe([s_old]);
        Assert.Null(Record.Exception(() => _check.Observe([s_old with { Heartbeat = 1L << 32 }])));
    }

    [Fact]
    public void Heartbeat_of_an_old_silo_is_rejected_with_its_address()
    {
        _check.Observe([s_old]);
        var failure = Assert.Throws<UnsupportedSiloException>(() => _check.Observe([s_old with { Heartbeat = 6 }]));
        Assert.StartsWith("silo 2 at old:2181 runs a version before 0.8.0", failure.Message);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("tick-time=2000")]
    public void New_entry_is_rejected_only_without_the_mark(string? options)
    {
        var entry = s_old.Entry with { Times = new SiloTimes(10_000, 8_000, 2_000), Options = options };
        _check.Observe([]);
        _check.Observe([s_old with { Entry = entry with { Options = "tick-time=2000 proves" } }]);
        Assert.Throws<UnsupportedSiloException>(() => _check.Observe([s_old with { Entry = entry }]));
    }
}
