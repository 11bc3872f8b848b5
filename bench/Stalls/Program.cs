// Measures the latency of small requests during large operations.
using System.Globalization;
using Coordination.Stalls.Benchmark;

(string Name, Action<Measurements> Run)[] parts =
[
    ("multis", static all => all.Multis()), ("watches", static all => all.Watches()),
    ("ephemerals", static all => all.Ephemerals()), ("million", static all => all.Million()),
    ("sessions", static all => all.Sessions()),
];
string[] names = [.. parts.Select(static part => part.Name)];
string[] chosen = args.Length > 1 ? args[1..] : names;
if (!int.TryParse(args.FirstOrDefault("5"), CultureInfo.InvariantCulture, out int rounds) || rounds < 1
    || chosen.Except(names).Any())
{
    Console.Error.WriteLine($"Arguments: [ROUNDS [PART...]]. The parts are {string.Join(", ", names)}");
    return 2;
}

int httpPort = FreePort.Take();
await using var silo = await SiloProcess.StartAsync(new SiloOptions
{
    NeedsNewProcess = true,
    Arguments =
    [
        "--four-letter-words", "*", "--max-session-timeout", $"{BlockingConnection.SessionTimeout}", "--http-port", $"{httpPort}",
    ],
});
using var table = new LatencyTable(silo.ClientEndPoint, rounds);
using var measurements = new Measurements(silo.ClientEndPoint, httpPort, table);
table.Measure("none, for 50 ms", static () => Thread.Sleep(50));
foreach (var part in parts.Where(part => chosen.Contains(part.Name)))
    part.Run(measurements);
return 0;
