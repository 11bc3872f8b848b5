using Coordination.WebConsole.Access;
using Coordination.WebConsole.Changing;
using Coordination.WebConsole.Forms;
using Coordination.WebConsole.Pages;
using Coordination.WebConsole.Servers;
using Microsoft.Extensions.Logging;

namespace Coordination.WebConsole;

/// <summary>What all requests share.</summary>
internal sealed class ConsoleServices(IConsoleServer server, ConsoleSettings settings, ILoggerFactory loggers)
{
    private const int MaxScans = 2;
    private const int MaxStreams = 200;
    private const int MaxLargeForms = 2;

    public IConsoleServer Server => server;

    public ConsoleSettings Settings => settings;

    public ClientPool Clients { get; } = new(server);

    public Logins Logins { get; } = new(settings, loggers.CreateLogger<Logins>());

    public ChangeAudit Audit { get; } = new(server.AuditsChanges ? null : loggers.CreateLogger("audit"));

    public PageRenderer Pages { get; } = new(loggers);

    public Submissions Submissions { get; } = new();

    public ResultMessages Results { get; } = new(settings.CookieKey, settings.PathPrefix);

    /// <summary>Limits the large forms without a login that are in memory.</summary>
    public SemaphoreSlim LargeFormsOfVisitors { get; } = new(MaxLargeForms);

    /// <summary>Limits the requests that read a whole subtree, so that clients keep their CPU time.</summary>
    public SemaphoreSlim Scans { get; } = new(MaxScans);

    /// <summary>Limits the open event streams.</summary>
    public SemaphoreSlim Streams { get; } = new(MaxStreams);
}
