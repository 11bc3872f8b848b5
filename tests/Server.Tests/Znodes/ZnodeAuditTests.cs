using System.Text;
using Coordination.Engine.Requests;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Writing;

namespace Coordination.Server.Tests.Znodes;

/// <summary>Writes of Orleans clients are audited like those of ZooKeeper clients.</summary>
public sealed class ZnodeAuditTests : IAsyncLifetime
{
    private readonly TempFolder _folder = new();
    private readonly RecordedAudit _audit = new();
    private SiloInProcess _silo = null!;

    public async ValueTask InitializeAsync() =>
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { Audit = _audit });

    public async ValueTask DisposeAsync()
    {
        await _silo.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Audit_receives_every_write_and_no_read()
    {
        var ticket = await _silo.OpenSessionAsync(7);
        var grain = _silo.Znode("/a");
        await grain.CreateAsync(new ZnodeCreation([1], CreateMode.Ephemeral), ticket);
        await grain.GetAsync(ticket);
        await grain.SetAsync([2], 0);
        await Assert.ThrowsAsync<ZnodeException>(() => grain.SetAsync([2], 7, ticket));
        await grain.SetAclAsync([Acl.Open]);
        await grain.DeleteAsync(-1, ticket);
        Assert.Equal(
            [
                "7 CreateOperation /a Ok", "0 SetDataOperation /a Ok", "7 SetDataOperation  BadVersion", "0 SetAclOperation /a Ok",
                "7 DeleteOperation /a Ok",
            ],
            _audit.Received.Where(static line => !line.Contains("Session")));
    }

    private sealed class RecordedAudit : IWriteAudit
    {
        public List<string> Received { get; } = [];

        public void Take(Caller caller, WriteOperation operation, in WriteOutcome outcome)
        {
            string path = outcome.Results.IsEmpty ? "" : Encoding.UTF8.GetString(outcome.Results[0].Path.Span);
            Received.Add($"{caller.SessionId} {operation.GetType().Name} {path} {outcome.Error}");
        }
    }
}
