using Coordination.Client;

namespace Coordination.Compatibility.Recorder;

/// <summary>Leaves rows of format level 7, from the smallest with a digest to the largest value.</summary>
internal static class LargeValues
{
    public static async Task RecordAsync(ICoordinationClient client)
    {
        foreach (int length in (int[])[8 << 10, 70_000, 300_000, 1_000_000])
            await client.CreateAsync($"/large-{length}", Enumerable.Range(0, length).Select(static i => (byte)(i % 251)).ToArray());
    }

    /// <summary>A standalone silo raises its level after 16 MB.</summary>
    public static async Task RaiseLevelAsync(ICoordinationClient client, SiloProcess silo)
    {
        for (int i = 0; i < 17; i++)
            await client.SetDataAsync("/", new byte[1_000_000]);
        await client.SetDataAsync("/", "");
        await silo.ExpectOutputAsync("Raised the format level of the log to 7");
    }
}
