namespace Coordination.Client.Tests.Curator;

/// <summary>A process with Curator that executes commands.</summary>
internal sealed class CuratorProcess : IAsyncDisposable
{
    private static readonly Lazy<Task<string>> s_classes =
        new(static () => JavaProgram.CompileAsync(Path.Combine(RepositoryRoot.Path, "tests", "Client.Tests", "Curator")));

    private readonly ChildProcess _process;
    private readonly SemaphoreSlim _turn = new(1);

    private CuratorProcess(ChildProcess process) => _process = process;

    public static async Task<CuratorProcess> StartAsync(SiloProcess server)
    {
        var startInfo = JavaProgram.StartInfo("CuratorCommands", [server.HostAndPort], await s_classes.Value);
        return new CuratorProcess(new ChildProcess(startInfo));
    }

    /// <summary>Executes a command, and returns its result.</summary>
    public async Task<string> ExecuteAsync(string command)
    {
        await _turn.WaitAsync();
        try
        {
            _process.WriteLine(command);
            string? answer = await _process.ReadLineAsync(Servers.Soon * 3);
            return answer ?? throw new InvalidOperationException($"Curator has exited at '{command}':\n{_process.StandardError}");
        }
        finally
        {
            _turn.Release();
        }
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();
}
