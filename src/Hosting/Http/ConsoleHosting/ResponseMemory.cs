using Coordination.Engine.Security;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Memory;
using Coordination.WebConsole.Access;
using Coordination.WebConsole.Servers;

namespace Coordination.Hosting.Http.ConsoleHosting;

/// <summary>Reports what an HTTP request holds to the <see cref="MemoryBudget"/>.</summary>
internal sealed class ResponseMemory : IResponseMemory, IMemoryHolder, IDisposable
{
    private readonly Lock _lock = new();
    // Null after the request, because the server then reuses the context.
    private HttpContext? _http;
    private long _bytes;

    public ResponseMemory(HttpContext http, MemoryBudget budget)
    {
        _http = http;
        var address = new Identity(AuthenticationScheme.Ip, $"{Visitor.Anonymous(http).Remote.Address}");
        Account = new MemoryAccount(budget, Principal.NameOf(address), this, MemoryAccount.ConnectionOverhead);
    }

    public MemoryAccount Account { get; }

    /// <summary>The updates that wait for an event stream; null for other requests.</summary>
    public UpdateBuffer? Updates { get; set; }

    public static ResponseMemory Of(HttpContext http) => (ResponseMemory)http.Features.Get<IResponseMemory>()!;

    public void Hold(long bytes)
    {
        _bytes += bytes;
        Account.Update(lasting: 0, _bytes);
    }

    public void SetWaiting(bool isWaiting)
    {
        if (isWaiting)
            Account.Sending.Begin();
        else
            Account.Sending.End();
    }

    public void Abort()
    {
        lock (_lock)
            _http?.Abort();
        Updates?.Clear();
    }

    public void Dispose()
    {
        lock (_lock)
            _http = null;
        Account.Dispose();
    }

    long IMemoryHolder.MeasureBacklog() => Updates?.Bytes ?? 0;

    void IMemoryHolder.Disconnect(DisconnectCause cause, long bytes) => Abort();
}
