using System.Reflection;
using Coordination.Client.Tests.Networks;
using Orleans.Configuration;
using Xunit.Sdk;
using Xunit.v3;

namespace Coordination.Client.Tests.Providers;

/// <summary>Runs a theory on a silo and on Apache ZooKeeper, with further arguments.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
public sealed class BothServersAttribute(params object[] arguments) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(
        MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new([new TheoryDataRow([ServerKind.Silo, .. arguments]), new TheoryDataRow([ServerKind.ZooKeeper, .. arguments])]);

    public override bool SupportsDiscoveryEnumeration() => true;
}

/// <summary>Shared parts of the tests of the Orleans providers. Each test has its own root, which does not exist yet.</summary>
public abstract class ProviderTest(Servers servers) : ClientTest(servers), IAsyncLifetime
{
    private readonly Stack<IAsyncDisposable> _owned = [];

    protected string Root { get; } = NewPath();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        while (_owned.TryPop(out var owned))
            await owned.DisposeAsync();
    }

    protected T Own<T>(T value)
        where T : IAsyncDisposable
    {
        _owned.Push(value);
        return value;
    }

    protected CoordinationClient Client(ServerKind kind) => Own(new CoordinationClient(Options(kind, Root)));

    protected CoordinationClient Client(TestNetwork network)
    {
        var options = Options(network);
        return Own(new CoordinationClient(options with { ConnectionString = options.ConnectionString + Root }));
    }

    protected Application Open(ServerKind kind, params string[] settings) => Own(Application.On(Client(kind), null, settings));

    protected Application Open(ICoordinationClient client, Action<CoordinationProviderOptions>? configure = null) =>
        Own(Application.On(client, configure));

    /// <summary>Lists the znodes without children below a path.</summary>
    protected static async Task<List<string>> LeavesAsync(ICoordinationClient client, string path)
    {
        var names = (await client.GetChildrenAsync(path)).Names;
        var below = await Task.WhenAll(names.Order(StringComparer.Ordinal).Select(name => LeavesAsync(client, $"{path}/{name}")));
        return names.Count == 0 ? [path] : [.. below.SelectMany(static leaves => leaves)];
    }
}

/// <summary>Passes all calls to a real client, and lets a test act just before a write.</summary>
public class InterceptedClient : DispatchProxy
{
    private ICoordinationClient _client = null!;
    private Action? _beforeWrite;

    public ICoordinationClient Client => (ICoordinationClient)this;

    public static InterceptedClient Of(ICoordinationClient client)
    {
        var proxy = (InterceptedClient)Create<ICoordinationClient, InterceptedClient>();
        proxy._client = client;
        return proxy;
    }

    public void BeforeNextWrite(Action action) => _beforeWrite = action;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        if (targetMethod!.Name is nameof(ICoordinationClient.CommitAsync) or nameof(ICoordinationClient.CreateAsync))
            Interlocked.Exchange(ref _beforeWrite, null)?.Invoke();
        return targetMethod.Invoke(_client, BindingFlags.DoNotWrapExceptions, null, args, null);
    }
}
