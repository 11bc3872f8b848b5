using System.Text.Json.Serialization;

namespace Coordination.Client.Tests.Documentation.Examples;

/// <summary>What the examples do, and the data that they use.</summary>
internal static class ExampleWork
{
    public static Task TrainAsync(CancellationToken cancellationToken) => Task.Delay(1, cancellationToken);

    public static Task CleanAsync(long fencingToken, CancellationToken cancellationToken)
    {
        Assert.True(fencingToken > 0);
        return Task.CompletedTask.WaitAsync(cancellationToken);
    }
}

internal sealed record Quota(int Cpu);

internal sealed record Instance(string Address, int Port);

[JsonSerializable(typeof(Quota))]
[JsonSerializable(typeof(Instance))]
internal sealed partial class ExampleJson : JsonSerializerContext;
