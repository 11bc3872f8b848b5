using System.Diagnostics;
using System.Text;
using Coordination.Engine;
using Coordination.Engine.Requests;
using Coordination.Hosting.Activity;
using Coordination.Inspection.Control;
using Coordination.Protocol;
using Coordination.Server;
using Coordination.Server.Activity;
using Coordination.Server.Memory;
using Coordination.ZooKeeperFrontend.Activity;
using Coordination.ZooKeeperFrontend.Authentication;
using Coordination.ZooKeeperFrontend.Requests;
using ErrorCode = Coordination.Protocol.ErrorCode;
using OperationCode = Coordination.Protocol.OperationCode;

namespace Coordination.ZooKeeperFrontend.Tests.Activity;

public sealed class SamplingTests
{
    private const int Seed = 34;

    private readonly ManualTimeProvider _time = new();
    private readonly Replica _replica = new(Guid.NewGuid(), CoordinationState.Genesis(), default);
    private readonly MemoryBudget _budget;
    private readonly ActivityRecorder _recorder;
    private long _now = 1;

    public SamplingTests()
    {
        _budget = new MemoryBudget(MemoryLimits.Default, _replica);
        _recorder = new ActivityRecorder(_replica, _budget, _time) { Random = new Random(Seed) };
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(64)]
    public void Periodic_requests_get_their_share_in_bounded_memory(int period)
    {
        var connection = Connect(1);
        Read periodic = new("/periodic"), other = new("/otherwise");
        for (int second = 0; second < 70; second++, Pass(1))
        {
            for (int i = 0; i < 16_000; i++)
                Count(connection, i % period == 0 ? periodic : other);
        }
        var report = Report();
        Assert.InRange(report.Total.Requests, 15_200, 16_800);
        Assert.InRange(report.Paths.Single(static row => row.Path == "/periodic").Rates.Requests * period, 12_000, 20_000);
        Assert.InRange(_recorder.Read().Samples.Count, 1, ActivityRecorder.Intervals * ActivityRecorder.SamplesPerInterval);
    }

    [Fact]
    public void Few_large_responses_are_found_among_many_small_ones()
    {
        ConnectionActivity busy = Connect(1), greedy = Connect(2);
        Read small = new("/small"), large = new("/large", 1_000_000);
        for (int second = 0; second < 50; second++, Pass(1))
        {
            for (int i = 0; i < 10_000; i++)
                Count(busy, small);
            Count(greedy, large);
        }
        var first = Report(TopOrder.Bytes).Clients[0];
        Assert.Equal(("0x2", "/large"), (first.Client.Session, first.Path));
        Assert.InRange(first.Rates.Bytes, 990_000, 1_010_000);
    }

    [Fact]
    public void Slow_client_is_counted_exactly_after_the_load_has_ended()
    {
        var connection = Connect(1);
        Read burst = new("/burst"), slow = new("/slow");
        for (int i = 0; i < 500_000; i++)
            Count(connection, burst);
        for (int i = 0; i < 5; i++)
        {
            Pass(10);
            Count(connection, slow);
        }
        Assert.Equal(5 / 50.0, Report().Paths.Single(static row => row.Path == "/slow").Rates.Requests, precision: 6);
        Pass(10);
        Assert.Equal(["/slow"], Report().Paths.Select(static row => row.Path));
        Pass(60);
        Assert.Empty(Report().Clients);
    }

    [Fact]
    public void Requests_that_are_no_samples_allocate_nothing()
    {
        var connection = Connect(1);
        var read = new Read("/a");
        for (int i = 0; i < 1_000_000; i++)
            Count(connection, read);
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 1_000_000; i++)
            Count(connection, read);
        // About a thousand samples copy their paths.
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 200_000);
    }

    [Theory]
    [InlineData(5, 2)]
    [InlineData(193, 4)]
    [InlineData(194, 4)]
    [InlineData(60_000, 1)]
    [InlineData(5, 255)]
    public void Clients_are_named_and_counted_exactly_with_any_logins(int length, int logins)
    {
        for (int session = 1; session <= 1000; session++)
            AddSample(session, length, logins);

        var report = Report();

        string name = $"digest:{new string('u', length)}";
        string shown = name.Length > 200 ? $"{name[..200]}…" : name;
        Assert.Equal(Enumerable.Repeat(shown, Math.Min(4, logins)), report.Clients[0].Client.Identities);
        Assert.Equal(("10.0.0.1", 1000d), (report.Clients[0].Client.Address, report.Total.Requests));
        Assert.InRange(_budget.Overhead, 0, 1000 * 3000);
    }

    [Fact]
    public void Large_logins_count_until_their_samples_are_dropped()
    {
        AddSample(1, 2000, logins: 1);
        long bytesPerSample = _budget.Overhead;
        Assert.InRange(bytesPerSample, 400, 1000);
        for (int second = 0; second < 70; second++)
        {
            Pass(1);
            for (int session = 1; session <= 300; session++)
                AddSample(session, 2000, logins: 1);
        }
        Assert.Equal(bytesPerSample * _recorder.Read().Samples.Count, _budget.Overhead);

        Pass(55);
        _budget.Check(treeUse: 0);
        Assert.Equal(bytesPerSample * 300, _budget.Overhead);
        Pass(5);
        _budget.Check(treeUse: 0);
        Assert.Equal(0, _budget.Overhead);
    }

    [Fact]
    public void Path_that_is_second_on_each_silo_is_first_on_the_whole()
    {
        TopClient one = new("0x1", null, "a", [], "silo-1"), two = new("0x2", null, "b", [], "silo-2");
        BusyPath[] rows =
        [
            new("/a", new(5, 0, 0, 0), one, 1), new("/shared", new(4, 0, 0, 0), one, 0.5),
            new("/b", new(7, 0, 0, 0), two, 1), new("/shared", new(6, 0, 0, 0), two, 1),
        ];
        Assert.Equal([new("/shared", new(10, 0, 0, 0), two, 0.6), rows[2]], TopRanking.Paths(rows, TopOrder.Requests, 2));
        Assert.Empty(TopRanking.Paths(rows, TopOrder.Errors, 2));
    }

    [Fact]
    public void Any_frame_yields_a_short_valid_path_or_none()
    {
        var random = new Random(Seed);
        var operations = Enum.GetValues<OperationCode>();
        int found = 0;
        for (int round = 0; round < 50_000; round++)
        {
            string name = new(random.GetItems("/ab.é".AsSpan(), random.Next(8)));
            byte[] frame = new Read($"/{name}{new string('x', random.Next(2) * 600)}").Frame;
            if (round % 2 == 0)
                frame[random.Next(Math.Min(16, frame.Length))] = (byte)random.Next(256);
            var cut = round % 3 == 0 ? frame.AsSpan(0, random.Next(frame.Length)) : frame;
            var operation = operations[random.Next(operations.Length)];
            RequestFrame.HasWatch(operation, cut);
            if (SampledPath.Of(RequestFrame.PathOf(operation, cut), isSequential: round % 5 == 0).Path is not { } path)
                continue;
            Assert.True(ZnodePath.IsValid(path) && path.Length <= SampledPath.MaxLength, $"round {round}");
            found++;
        }
        Assert.InRange(found, 1000, 49_000);
    }

    private void AddSample(long session, int nameLength, int logins)
    {
        var login = new Protocol.Identity("digest", $"{new string('u', nameLength)}:hash");
        var caller = new Caller(session, 0, [.. Enumerable.Repeat(login, logins)]) { Peer = [new("ip", "10.0.0.1")] };
        _recorder.Add(caller, null, default, new Usage(1, 0, 0, 0), gap: 0);
    }

    private ConnectionActivity Connect(long session) =>
        new(_recorder, new ConnectionAuthentication(new FrontendOptions().Authentication, new Caller(session, 0, [])), null);

    private void Count(ConnectionActivity connection, Read read) =>
        connection.CountRead(OperationCode.GetData, read.Frame, read.Response, 0, _now);

    private void Pass(int seconds)
    {
        _time.Advance(TimeSpan.FromSeconds(seconds));
        _now += seconds * Stopwatch.Frequency;
    }

    private TopReport Report(TopOrder by = TopOrder.Requests) =>
        new SiloTop(_recorder, _replica, "silo").Read(new SiloTopQuery("/", by, []));

    private sealed class Read
    {
        public Read(string path, int dataLength = 0)
        {
            byte[] bytes = Encoding.UTF8.GetBytes(path);
            Frame = [0, 0, 0, 1, 0, 0, 0, 4, 0, 0, (byte)(bytes.Length >> 8), (byte)bytes.Length, .. bytes, 0];
            ResponseFrame.Write(Response, 1, 0, ErrorCode.Ok);
            Response.WriteRaw(new byte[dataLength]);
        }

        public byte[] Frame { get; }

        public JuteBuffer Response { get; } = new();
    }
}
