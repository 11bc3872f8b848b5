using System.Diagnostics;
using System.Globalization;
using System.Threading.Channels;

namespace Coordination.Client.Tests.Faults;

/// <summary>A process of tests/Client.Contender that writes to the test's fenced stores.</summary>
internal sealed class ContenderProcess : IAsyncDisposable
{
    private readonly ChildProcess _process;
    private readonly int _number;
    private readonly ContenderRecord _record;
    private readonly Channel<string[]> _said = Channel.CreateUnbounded<string[]>();
    private readonly Task _answering;

    private ContenderProcess(ChildProcess process, int number, IReadOnlyDictionary<string, FencedStore> stores)
    {
        _process = process;
        _number = number;
        _record = new ContenderRecord(number, stores);
        _answering = Task.Run(AnswerAsync);
    }

    /// <summary>The last reported session.</summary>
    public KnownSession? Session => _record.Session;

    /// <summary>The number of sessions that have ended.</summary>
    public int Expirations => _record.Expirations;

    /// <summary>All messages except writes.</summary>
    public ChannelReader<string[]> Said => _said.Reader;

    /// <param name="number">The number of the contender.</param>
    /// <param name="servers">The connection string.</param>
    /// <param name="sessionTimeout">The requested session timeout.</param>
    /// <param name="stores">The stores, by the names of their locks. Names that do not start with "lock" are elections.</param>
    public static ContenderProcess Start(
        int number, string servers, TimeSpan sessionTimeout, IReadOnlyDictionary<string, FencedStore> stores)
    {
        string dotnet = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } host ? host : "dotnet";
        string assembly = Path.Combine(AppContext.BaseDirectory, "Coordination.Client.Contender.dll");
        string timeout = ((int)sessionTimeout.TotalMilliseconds).ToString(CultureInfo.InvariantCulture);
        var process = new ChildProcess(new ProcessStartInfo(dotnet, [assembly, servers, timeout, string.Join(',', stores.Keys)]));
        return new ContenderProcess(process, number, stores);
    }

    /// <summary>Suspends the process.</summary>
    public void Freeze() => ProcessPause.Begin(_process.Process);

    /// <summary>Resumes the process.</summary>
    public void Thaw() => ProcessPause.End(_process.Process);

    /// <summary>Called before the test ends a session on the server, which the contender's clock cannot detect.</summary>
    public void MarkSessionEnded(long session) => _record.MarkSessionEnded(session);

    public void RequestStop() => _process.WriteLine("stop");

    /// <summary>Stops the contender.</summary>
    public async Task StopAsync(TimeSpan within)
    {
        RequestStop();
        int exitCode = await _process.WaitForExitAsync(within);
        await _answering.WaitAsync(within);
        if (exitCode != 0)
            throw new InvalidOperationException($"the contender {_number} exited with {exitCode}: {_process.StandardError}");
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task AnswerAsync()
    {
        await foreach (string line in _process.Lines.ReadAllAsync())
            Take(line.Split(' '));
    }

    private void Take(string[] words)
    {
        if (words[0] == "write")
        {
            bool isAccepted = _record.Write(words[1], long.Parse(words[2], CultureInfo.InvariantCulture));
            _process.WriteLine($"{(isAccepted ? "accepted" : "refused")} {words[3]}");
            return;
        }
        _record.Process(words);
        if (words[0] is "holds" or "lost" or "warned")
            _said.Writer.TryWrite(words);
    }
}
