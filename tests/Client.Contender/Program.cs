using Coordination.Client;
using Coordination.Client.Contender;

if (args is [WaitingHost.Argument, var gateways, var waitsForSilo])
{
    await WaitingHost.RunAsync(gateways, bool.Parse(waitsForSilo));
    return;
}
if (args is [BlockingLeader.Argument, var servers, var setsMinimum])
{
    await BlockingLeader.RunAsync(servers, bool.Parse(setsMinimum));
    return;
}

// Contends for a lock and a leadership in a process that a test can suspend, until it receives stop. IContenderChannel describes
// the messages.
using var lines = new ConsoleChannel();
if (args[2] is StarvedServices.OverTcp or StarvedServices.ThroughOrleans)
{
    using var services = new StarvedServices(lines);
    await services.RunAsync(args[2], args[0]);
    return;
}
await using var client = new CoordinationClient(new CoordinationClientOptions
{
    ConnectionString = args[0],
    SessionTimeout = TimeSpan.FromMilliseconds(int.Parse(args[1], System.Globalization.CultureInfo.InvariantCulture)),
    LongestRetryDelay = TimeSpan.FromMilliseconds(100),
    CloseTimeout = TimeSpan.FromSeconds(1),
});
Contender.ReportSessions(client, lines);
var contending = new List<Task>();
foreach (string resource in args[2].Split(','))
{
    contending.Add(
        resource == StarvedHolder.Resource ? StarvedHolder.RunAsync(client, lines) : new Contender(client, lines, resource).RunAsync());
}
await Task.WhenAll(contending);
