using System.Net;
using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Coordination.Hosting.Logging;
using Coordination.Logging;
using Coordination.Server.Cluster;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Runtime;

namespace Coordination.ZooKeeperFrontend.Tests.Logging;

public sealed class SiloLogFilterTests
{
    private const string Messaging = "Orleans.Messaging";

    private readonly PlannedStops _stops = new(new StandaloneView(Guid.NewGuid()));

    [Theory]
    [InlineData("10.0.0.1")]
    [InlineData("fd00::1")]
    public void Only_the_incarnation_that_has_announced_its_stop_is_filtered(string host)
    {
        var (left, successor) = (Address(host, 6), Address(host, 61));
        _stops.SiloStatusChangeNotification(left, SiloStatus.ShuttingDown);
        _stops.SiloStatusChangeNotification(successor, SiloStatus.Dead);

        Assert.Equal(LogLevel.Debug, Write(Messaging, $"[{successor} a]->[{left}]", new SocketException()).Level);
        Assert.Equal(LogLevel.Debug, Write(Messaging, "failed", new SiloUnavailableException($"Silo '{left}' is gone")).Level);
        Assert.Equal(LogLevel.Error, Write(Messaging, $"to {successor}", new SocketException()).Level);
        Assert.Equal(LogLevel.Error, Write(Messaging, $"to {left}", new InvalidCastException()).Level);
        Assert.Equal(LogLevel.Error, Write("Orleans.Runtime.MembershipService.MembershipTableManager", $"{left}").Level);
        Assert.Equal(LogLevel.Error, Write("Coordination.Grains.LogGrain", $"{left}").Level);
    }

    [Theory]
    [InlineData(true, LogLevel.Debug)]
    [InlineData(false, LogLevel.Error)]
    public void Dead_silo_has_left_on_purpose_only_by_its_own_vote(bool isOwnVote, LogLevel level)
    {
        var dead = Address("10.0.0.1", 6);
        var entry = new MembershipEntry { SiloAddress = dead, Status = SiloStatus.Dead };
        entry.AddSuspector(isOwnVote ? dead : Address("10.0.0.1", 7), DateTime.UtcNow);

        _stops.Note(new MembershipTableData(Tuple.Create(entry, ""), new TableVersion(1, "")));

        Assert.Equal(level, Write(Messaging, $"to {dead}").Level);
    }

    [Fact]
    public void Retries_for_a_lost_client_are_filtered()
    {
        const string Dropped = "Dropping expired message (info: Client dropped Orleans.Runtime.ClientNotAvailableException)";
        Assert.Equal(LogLevel.Debug, Write(Messaging, Dropped).Level);
        Assert.Equal(LogLevel.Error, Write(Messaging, "No response: [sys.client/1] IZnodeGrain.GetAsync").Level);
    }

    [Fact]
    public void Reminders_that_cannot_be_read_are_no_error_during_the_stop()
    {
        const string Reminders = "Orleans.Runtime.ReminderService.LocalReminderService";
        var failure = new Storage.LogUnavailableException("no leader");
        Assert.Equal(LogLevel.Error, Write(Reminders, "Failed to read rows", failure).Level);
        _stops.BeginStop();
        Assert.Equal(LogLevel.Debug, Write(Reminders, "Failed to read rows", failure).Level);
    }

    [Fact]
    public void Own_stop_hides_lost_messages_but_no_defect()
    {
        _stops.BeginStop();
        Assert.Equal(LogLevel.Debug, Write(Messaging, "dropping a message").Level);
        Assert.Equal(LogLevel.Error, Write(Messaging, "failed", new InvalidCastException()).Level);
        Assert.Equal(LogLevel.Error, Write("Orleans.Runtime.Silo", "grains do not deactivate", new TimeoutException()).Level);
    }

    [Fact]
    public void Only_the_failure_of_a_connection_loses_its_stack_trace()
    {
        var reset = new IOException("outer", ExceptionDispatchInfo.SetCurrentStackTrace(new SocketException(0, "inner")));
        var defect = new OrleansException("outer", ExceptionDispatchInfo.SetCurrentStackTrace(new InvalidCastException()));

        Assert.Matches(
            @"^failed System.IO.IOException: outer\s+---> \S+SocketException.*inner$", Write(Messaging, "failed", reset).Text);
        Assert.Contains("   at ", Write(Messaging, "failed", defect).Text);
    }

    private static SiloAddress Address(string host, int generation) => SiloAddress.New(IPAddress.Parse(host), 11111, generation);

    private (LogLevel Level, string Text) Write(string category, string message, Exception? failure = null)
    {
        using var log = new RecordedLog();
        using var limit = new RepetitionLimit(log, TimeProvider.System);
        using var filter = new SiloLogFilter(limit, _stops);
        filter.CreateLogger(category).Log(LogLevel.Error, default, message, failure, static (text, _) => text);
        return Assert.Single(log.Lines);
    }
}
