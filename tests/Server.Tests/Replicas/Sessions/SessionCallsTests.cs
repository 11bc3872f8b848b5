using Coordination.Engine.Security;
using Coordination.Grains;
using Coordination.Grains.Messages;
using Coordination.Protocol;
using Coordination.Server.Sessions;
using Coordination.Server.Tests.Hosting;
using Coordination.Server.Tests.Logs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Coordination.Server.Tests.Replicas.Sessions;

/// <summary>Sessions whose grain does not respond.</summary>
public sealed class SessionCallsTests : IAsyncLifetime
{
    private const long Id = 7;

    private static readonly TimeSpan _patience = TimeSpan.FromSeconds(1);
    private static readonly SessionOpening _opening = new(10_000);

    private readonly TempFolder _folder = new();
    private readonly ManualTimeProvider _time = new();
    private readonly SemaphoreSlim _turn = new(1);
    private readonly GrainReadiness _readiness = new();
    private SiloInProcess _silo = null!;
    private SessionWriter _writer = null!;
    private HeldSession _grain = null!;
    private SessionCalls _calls = null!;
    private SessionTicket _opened = null!;

    public async ValueTask InitializeAsync()
    {
        _silo = await SiloInProcess.StartAsync(_folder.Path, new SiloSettings { WrapLog = log => new LogWithAppendLock(log, _turn) });
        var limits = new SessionLimits(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(40));
        _writer = new SessionWriter(
            _silo.Writer, _silo.Replica, limits, new TicketSigner(new byte[32]), DigestAlgorithm.Sha1, _silo.Tracker);
        _grain = new HeldSession(Id, _writer);
        var tail = new LogTailReader(_silo.Log, _silo.Replica, _silo.Pipeline, TimeProvider.System);
        _calls = new SessionCalls(
            _writer, _silo.Log, tail, _silo.Replica, _time, _readiness, _silo.Tracker, NullLogger<SessionCalls>.Instance);
        _opened = await _writer.OpenAsync(Id, _opening);
        _readiness.Grains = FactoryProxy.Of<Orleans.IGrainFactory>(_ => _grain);
    }

    public async ValueTask DisposeAsync()
    {
        _grain.Release();
        await _silo.DisposeAsync();
        _folder.Dispose();
        _turn.Dispose();
    }

    [Fact]
    public async Task Late_attachment_by_grain_fails()
    {
        var attached = await AttachWithoutAsync();
        _grain.Release();
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => _grain.Attached);
        Assert.Equal(attached.AttachZxid, AttachZxid);
    }

    [Fact]
    public async Task Credentials_are_hashed_by_the_configured_algorithm()
    {
        var algorithm = DigestAlgorithm.Find("SHA-256")!;
        var limits = new SessionLimits(TimeSpan.FromSeconds(4), TimeSpan.FromSeconds(40));
        var writer = new SessionWriter(
            _silo.Writer, _silo.Replica, limits, new TicketSigner(new byte[32]), algorithm, _silo.Tracker);
        var opened = await writer.OpenAsync(Id + 1, _opening with { Credentials = [new Credential("digest", "anna:secret"u8.ToArray())] });
        Assert.Equal([DigestIdentity.FromCredentials("anna:secret"u8, algorithm)], opened.Identities);
    }

    [Fact]
    public async Task Sessions_do_without_grains_until_Orleans_has_started()
    {
        var starting = new SessionCalls(
            _writer, _silo.Log, new LogTailReader(_silo.Log, _silo.Replica, _silo.Pipeline, _time),
            _silo.Replica, _time, new GrainReadiness(), _silo.Tracker, NullLogger<SessionCalls>.Instance);
        var attached = await Wait.ForAsync(starting.AttachAsync(Id, _opened.Password, _opening));
        Assert.Equal(AttachZxid, attached!.AttachZxid);
        Assert.Equal(0, _grain.Asked);
    }

    [Fact]
    public async Task Unresponsive_grain_is_bypassed_for_a_while()
    {
        await AttachWithoutAsync();
        // The clock stands still, so a call with a delay would never complete.
        var again = await Wait.ForAsync(_calls.AttachAsync(Id, _opened.Password, _opening));
        Assert.Equal(AttachZxid, again!.AttachZxid);
        Assert.Equal(1, _grain.Asked);

        _time.Advance(TimeSpan.FromSeconds(10));
        _grain.Release();
        var byGrain = await Wait.ForAsync(_calls.AttachAsync(Id, _opened.Password, _opening));
        Assert.Equal(AttachZxid, byGrain!.AttachZxid);
        Assert.Equal(2, _grain.Asked);
    }

    [Fact]
    public async Task Session_attached_elsewhere_meanwhile_is_attached()
    {
        var attaching = _calls.AttachAsync(Id, _opened.Password, _opening);
        var elsewhere = await _writer.AttachAsync(Id, _opened.Password, _opening);
        _grain.Release();
        var attached = await Wait.ForAsync(attaching);
        await ZnodeAssert.FailsAsync(ErrorCode.SessionMoved, () => _grain.Attached);
        Assert.True(attached!.AttachZxid > elsewhere!.AttachZxid);
        Assert.Equal(AttachZxid, attached.AttachZxid);
    }

    private long AttachZxid => _silo.Replica.State.Sessions[Id].AttachZxid;

    private async Task<SessionTicket> AttachWithoutAsync()
    {
        var attaching = _calls.AttachAsync(Id, _opened.Password, _opening);
        _time.Advance(_patience);
        var attached = await Wait.ForAsync(attaching);
        Assert.Equal(AttachZxid, attached!.AttachZxid);
        return attached;
    }

    /// <summary>The grain of a session on a silo that pauses, and continues with old calls afterwards.</summary>
    private sealed class HeldSession(long id, SessionWriter writer) : ISessionGrain
    {
        private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public int Asked { get; private set; }

        /// <summary>The result of the last attachment.</summary>
        public Task<SessionTicket?> Attached { get; private set; } = Task.FromResult<SessionTicket?>(null);

        public void Release() => _released.TrySetResult();

        public Task<SessionTicket?> AttachAsync(byte[] password, SessionOpening opening)
        {
            Asked++;
            return Attached = AttachLaterAsync(password, opening);
        }

        public Task<SessionTicket> OpenAsync(SessionOpening opening) => throw new NotSupportedException();

        public Task<bool> PingAsync(long attachZxid) => throw new NotSupportedException();

        public Task CloseAsync(long attachZxid) => throw new NotSupportedException();

        public Task<bool> ExpireAsync(long attachZxid) => throw new NotSupportedException();

        private async Task<SessionTicket?> AttachLaterAsync(byte[] password, SessionOpening opening)
        {
            await _released.Task;
            return await writer.AttachAsync(id, password, opening);
        }
    }
}
