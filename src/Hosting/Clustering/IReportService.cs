using Orleans.Services;

// GrainServiceNames explains the namespace.
namespace Coordination.Silo.Http.ConsoleHosting;

/// <summary>The reports of a silo, for the consoles of the others. They are JSON, so that silos of different versions can read
/// each other's, and Orleans need not load the console's types at the start.</summary>
internal interface IReportService : IGrainService
{
    Task<string> ReadStatusAsync();

    Task<string> ReadTopAsync(string query);

    Task<string> ReadFiguresAsync(int seconds);

    Task<string> ReadSessionsAsync();
}
