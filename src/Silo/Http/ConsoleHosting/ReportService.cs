using System.Text.Json;
using System.Text.Json.Serialization;
using Coordination.WebConsole.Servers;
using Orleans.Runtime;
using Orleans.Services;
using RunningSilo = Orleans.Runtime.Silo;

namespace Coordination.Silo.Http.ConsoleHosting;

/// <summary>The reports of a silo, for the consoles of the others. They are JSON, so that silos of different versions can read
/// each other's, and Orleans need not load the console's types at the start.</summary>
internal interface IReportService : IGrainService
{
    Task<string> ReadStatusAsync();

    Task<string> ReadSessionsAsync();
}

internal sealed class ReportService(GrainId id, RunningSilo silo, IServiceProvider services, ILoggerFactory loggers)
    : GrainService(id, silo, loggers), IReportService
{
    private SiloReporter Reporter => field ??= ActivatorUtilities.CreateInstance<SiloReporter>(services);

    public Task<string> ReadStatusAsync() =>
        Task.FromResult(JsonSerializer.Serialize(Reporter.ReadStatus(), ReportJson.Default.SiloStatus));

    public Task<string> ReadSessionsAsync() =>
        Task.FromResult(JsonSerializer.Serialize(Reporter.ReadSessions(), ReportJson.Default.ListSessionInfo));
}

[JsonSerializable(typeof(SiloStatus))]
[JsonSerializable(typeof(List<SessionInfo>))]
internal sealed partial class ReportJson : JsonSerializerContext;
