using System.Net;
using static Coordination.Stalls.Benchmark.Frames;
using static Coordination.Stalls.Benchmark.Operation;

namespace Coordination.Stalls.Benchmark;

/// <summary>The large operations.</summary>
internal sealed class Measurements(IPEndPoint server, int httpPort, LatencyTable table) : IDisposable
{
    private const int InAMulti = 10_000;
    private const int InAFrame = 100_000;

    private static readonly byte[] s_closeSession = Request(OperationCode.CloseSession);

    private readonly BlockingConnection _client = new(server);

    public void Multis()
    {
        _client.Call(Request(Create("/m")));
        string[] paths = Paths(InAMulti, static i => $"/m/{i:d5}");
        byte[] creates = Multi(paths.Select(Create)), sets = Multi(paths.Select(SetData)), deletes = Multi(paths.Select(Delete));
        string[] half = paths[..(InAMulti / 2)], others = paths[(InAMulti / 2)..];
        byte[] mix = Multi([.. half.Select(Delete), .. others.Select(SetData), .. half.Select(Create)]);
        for (int warm = 0; warm < 5; warm++)
            Array.ForEach([creates, sets, mix, deletes], _client.Call);

        table.Measure("multi of 10,000 creates", () => _client.Call(creates), after: () => _client.Call(deletes));
        _client.Call(creates);
        Measure("multi of 10,000 sets", sets);
        Measure("multi of 5,000 deletes, sets and creates each", mix);
        _client.Call(deletes);
        table.Measure("multi of 10,000 deletes", () => _client.Call(deletes), before: () => _client.Call(creates));
    }

    public void Watches()
    {
        byte[] renewal = SetWatches(Paths(InAFrame, static i => $"/{i:x5}"));
        BlockingConnection watching = null!;
        table.Measure(
            "setWatches with 100,000 paths", () => watching.Call(renewal), before: () => watching = new(server), after: Disconnect);
        table.Measure("end of a connection with 100,000 watches", Disconnect, before: () => (watching = new(server)).Call(renewal));

        void Disconnect()
        {
            watching.Dispose();
            Wait.UntilAsync(() => Ask("mntr").Contains("zk_watch_count\t0\n", StringComparison.Ordinal)).GetAwaiter().GetResult();
        }
    }

    public void Ephemerals()
    {
        _client.Call(Request(Create("/e")));
        byte[][] creates = EphemeralCreates("/e");
        BlockingConnection owner = null!, watching = null!;
        table.Measure("close of a session with 100,000 ephemeral znodes", Close, before: Own, after: () => owner.Dispose());
        table.Measure(
            "the same, with 100,000 events for one client", Close,
            before: () =>
            {
                Own();
                (watching = new(server)).Call(Request(OperationCode.AddWatch, "/e", (int)AddWatchMode.PersistentRecursive));
            },
            after: () =>
            {
                owner.Dispose();
                watching.Dispose();
            });

        void Own() => Array.ForEach(creates, (owner = new(server)).Call);

        void Close() => owner.Call(s_closeSession);
    }

    public void Million()
    {
        const int Count = 1_000_000;
        const string Limits = "/zookeeper/quota/million/zookeeper_limits";
        _client.Call(Request(Create("/million")));
        foreach (string[] paths in Paths(Count, static i => $"/million/{i:d7}").Chunk(InAMulti))
            _client.Call(Multi(paths.Select(Create)));
        Measure("list of 1,000,000 children", Request(OperationCode.GetChildren, "/million", false));
        Measure("count of 1,000,000 descendants", Request(OperationCode.GetAllChildrenNumber, "/million"));

        _client.Call(Request(Create("/large", new byte[1_000_000])));
        Measure("multiRead of 60 MB", Multi(Enumerable.Repeat(GetData("/large"), 60), OperationCode.MultiRead));
        Measure(
            "multiRead of 20,000 znodes",
            Multi(Paths(20_000, static i => $"/million/{i:d7}").Select(GetData), OperationCode.MultiRead));

        _client.Call(Request(Create("/zookeeper/quota/million")));
        byte[] quota = Request(Create(Limits, "count=2000000,bytes=-1"u8.ToArray()));
        table.Measure("quota on 1,000,000 znodes", () => _client.Call(quota), after: () => _client.Call(Request(Delete(Limits))));

        using var watching = new BlockingConnection(server);
        foreach (string[] paths in Paths(Count, static i => $"/{i:x5}").Chunk(InAFrame))
            watching.Call(SetWatches(paths));
        // The baseline for operations that take longer.
        table.Measure("none, for 500 ms, with 1,000,000 watches", static () => Thread.Sleep(500));
        foreach (string word in (string[])["wchc", "wchp", "wchs"])
            table.Measure($"{word} with 1,000,000 watches", () => Ask(word));
    }

    public void Sessions()
    {
        const string Size = "5,000 sessions, 500 connections and 105,000 ephemeral znodes";
        _client.Call(Request(Create("/s")));
        Array.ForEach(EphemeralCreates("/s"), _client.Call);
        var connected = new List<BlockingConnection>();
        foreach (string path in Paths(5000, static i => $"/s/one-{i:d4}"))
        {
            var owner = new BlockingConnection(server);
            owner.Call(Request(CreateEphemeral(path)));
            if (connected.Count < 500)
                connected.Add(owner);
            else
                owner.Dispose();
        }

        foreach (string word in (string[])["dump", "cons", "stat"])
            table.Measure($"{word} with {Size}", () => Ask(word));
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}") };
        foreach (string page in (string[])["/commands/dump", "/commands/connections", "/commands/stats"])
            table.Measure($"{page} with the same", () => http.GetByteArrayAsync(page).GetAwaiter().GetResult());
        connected.ForEach(static connection => connection.Dispose());
    }

    public void Dispose() => _client.Dispose();

    private static string[] Paths(int count, Func<int, string> path) => [.. Enumerable.Range(0, count).Select(path)];

    private static byte[][] EphemeralCreates(string parent) =>
        [.. Paths(InAFrame, i => $"{parent}/{i:d5}").Chunk(InAMulti).Select(static paths => Multi(paths.Select(CreateEphemeral)))];

    private void Measure(string what, byte[] request) => table.Measure(what, () => _client.Call(request));

    private string Ask(string word) => FourLetterWord.AskAsync(server, word, Wait.Timeout).GetAwaiter().GetResult();
}
