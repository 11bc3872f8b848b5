namespace Coordination.Cluster.OrleansClient;

/// <summary>Creates znodes without pause in one session, which also has an ephemeral.</summary>
internal sealed class Writer(string name, IWriterSession session)
{
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan s_keepAliveInterval = TimeSpan.FromSeconds(1);

    private readonly string _ephemeral = $"/{name}-session";
    private readonly List<string> _acknowledged = [];

    /// <summary>Writes until it is cancelled, then verifies that everything acknowledged is there.</summary>
    internal async Task RunAsync(CancellationToken stopping)
    {
        ThrowUnless(await session.TryCreateAsync(_ephemeral, isEphemeral: true), "the ephemeral is not created");
        using var over = new CancellationTokenSource();
        var keepingAlive = KeepAliveAsync(over.Token);
        try
        {
            for (int number = 0; !stopping.IsCancellationRequested && !keepingAlive.IsCompleted; number++)
            {
                string path = $"/{name}-{number}";
                if (await session.TryCreateAsync(path, isEphemeral: false))
                {
                    _acknowledged.Add(path);
                    ThrowUnless(await session.FindOwnerAsync(path) == 0, $"{path} is not visible to its writer");
                    Console.WriteLine($"{name} {_acknowledged.Count}");
                }

                await Task.Delay(s_pause, CancellationToken.None);
            }

            foreach (string path in _acknowledged)
                ThrowUnless(await session.FindOwnerAsync(path) == 0, $"{path} was acknowledged and is lost");
            ThrowUnless(await session.FindOwnerAsync(_ephemeral) == session.Id, "the ephemeral is lost");
        }
        finally
        {
            await over.CancelAsync();
            await keepingAlive;
        }
    }

    private async Task KeepAliveAsync(CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            ThrowUnless(await session.KeepAliveAsync(), "the session has ended, or its lock is lost");
            await Task.Delay(s_keepAliveInterval, over).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void ThrowUnless(bool isTrue, string otherwise)
    {
        if (!isTrue)
            throw new InvalidOperationException($"{name}: {otherwise}");
    }
}
