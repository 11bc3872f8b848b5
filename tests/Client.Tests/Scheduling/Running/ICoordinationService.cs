namespace Coordination.Client.Tests.Scheduling.Running;

/// <summary>The coordination service of a scheduler's nodes.</summary>
internal interface ICoordinationService : IAsyncDisposable
{
    /// <summary>The connection string for ZooKeeper's protocol.</summary>
    string ConnectionString { get; }

    /// <summary>The settings with which nodes connect as Orleans clients.</summary>
    IReadOnlyDictionary<string, string> OrleansSettings { get; }

    /// <summary>Kills a silo with SIGKILL and starts it again.</summary>
    Task KillAsync();
}
