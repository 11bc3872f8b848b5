namespace Coordination.ZooKeeperFrontend.Tests.Operations;

/// <summary>A silo with a znode that has 200,000 children.</summary>
public sealed class ManyChildrenSilo() : RunningSilo(new SiloOptions { TickTime = TimeSpan.FromSeconds(2) })
{
    private const int InAMulti = 5000;

    /// <summary>The number of permanent children of <c>/long</c>.</summary>
    public const int Children = 200_000;

    /// <summary>The name of a permanent child. Other names fit between any two of them.</summary>
    public static string NameOf(int number) => $"child-{number:d7}0";

    protected override async Task StartAsync()
    {
        await base.StartAsync();
        await using var client = await ConnectAsync();
        await client.CreateAsync("/long", null);
        for (int i = 0; i < Children; i += InAMulti)
        {
            var results = await client.MultiAsync(
                [.. Enumerable.Range(i, InAMulti).Select(static number => MultiOperation.Create($"/long/{NameOf(number)}", null))]);
            Assert.True(results.IsOk);
        }

        await client.CloseSessionAsync();
    }
}
