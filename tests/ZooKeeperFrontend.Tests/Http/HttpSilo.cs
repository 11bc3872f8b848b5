using System.Globalization;

namespace Coordination.ZooKeeperFrontend.Tests.Http;

/// <summary>A silo with an HTTP port.</summary>
public sealed class HttpSilo : RunningSilo
{
    public HttpSilo()
        : this(FreePort.Take())
    {
    }

    private HttpSilo(int httpPort)
        : base(new SiloOptions { Arguments = ["--http-port", httpPort.ToString(CultureInfo.InvariantCulture)] }) =>
        Http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}"), Timeout = Soon };

    public HttpClient Http { get; }

    // Apache ZooKeeper, which can replace the silo, has no such pages.
    protected override Task StartAsync() =>
        SiloExecutable.StandIn is null ? base.StartAsync() : Task.CompletedTask;
}

/// <summary>Test classes that share the silo. They run one after the other, and use different paths.</summary>
[CollectionDefinition(Name)]
public sealed class HttpSiloCollection : ICollectionFixture<HttpSilo>
{
    public const string Name = "HTTP";
}
