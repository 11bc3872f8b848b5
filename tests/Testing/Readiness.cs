namespace Coordination.Testing;

/// <summary>The page <c>/healthz/ready</c> of a silo.</summary>
public static class Readiness
{
    /// <summary>Returns its text once Orleans has started, which is some time after the silo has begun to serve.</summary>
    public static async Task<string> ReadAfterStartAsync(HttpClient http)
    {
        string text = "";
        await Wait.UntilAsync(async () =>
        {
            text = await http.GetStringAsync("/healthz/ready");
            return !text.Contains("Orleans is starting", StringComparison.Ordinal);
        });
        return text;
    }
}
