using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.Hosting.Activity;
using Coordination.Hosting.Clustering;
using Coordination.Silo.Http.ConsoleHosting;
using Coordination.WebConsole.Servers;
using Orleans.Runtime;
using OrleansSilo = Orleans.Runtime.Silo;

namespace Coordination.Hosting.Http.ConsoleHosting;

internal sealed class ReportService(GrainId id, OrleansSilo silo, OrleansIncarnation orleans, ILoggerFactory loggers)
    : GrainService(id, silo, loggers), IReportService
{
    private SiloReporter Reporter => field ??= ActivatorUtilities.CreateInstance<SiloReporter>(orleans.Silo);

    public Task<string> ReadStatusAsync() =>
        Task.FromResult(JsonSerializer.Serialize(Reporter.ReadStatus(), ReportJson.Default.SiloStatus));

    // On the pool, so that other reports do not wait for it.
    public Task<string> ReadTopAsync(string query) =>
        Task.Run(() => orleans.Silo.GetRequiredService<TopControl>().ReportAsync(query));

    public Task<string> ReadFiguresAsync(int seconds) =>
        Task.FromResult(JsonSerializer.Serialize(Reporter.ReadFigures(seconds), ReportJson.Default.ServerFigures));

    public Task<string> ReadSessionsAsync() =>
        Task.FromResult(JsonSerializer.Serialize(Reporter.ReadSessions(), ReportJson.Default.ListSessionInfo));
}

[JsonSerializable(typeof(ServerFigures))]
[JsonSerializable(typeof(SiloStatus))]
[JsonSerializable(typeof(List<SessionInfo>))]
internal sealed partial class ReportJson : JsonSerializerContext;
