using System.Text.Json.Nodes;

namespace Coordination.Cluster.Tests.Ensembles;

/// <summary>The findings about a server whose data folder is lost.</summary>
[Trait("Length", "long")]
public sealed class LostServerTests
{
    private const string Advice = "If its data folder is lost, run coordination ensemble replace 3.";

    [Theory]
    [InlineData("missing-server")]
    [InlineData("vanished-silo")]
    public async Task Advised_command_ends_the_finding(string cause)
    {
        await using var ensemble = new EnsembleCluster(ClusterOptions.Default);
        await ensemble.StartAllAsync();
        var (first, lost) = (ensemble.Silos[0], ensemble.Silos[2]);
        await (cause == "vanished-silo" ? lost.KillAsync() : lost.TerminateAsync(Wait.Timeout));
        Directory.Delete(ensemble.FolderOf(2), recursive: true);
        await Wait.UntilAsync(HasAdviceAsync);

        lost.LaunchAgain();
        await ensemble.OperateAsync(0, 0, "replace", "3");

        await lost.WaitUntilStartedAsync();
        await Wait.UntilAsync(async () => !await HasAdviceAsync());

        // The tool's status has its own text for a missing server, while the console shows the silo's.
        async Task<bool> HasAdviceAsync() =>
            JsonNode.Parse(await FourLetterWord.AskAsync(first.ClientEndPoint, "diag", Wait.Timeout))!["findings"]!.AsArray()
                .Any(finding => (string?)finding!["cause"] == cause && ((string)finding["action"]!).EndsWith(Advice));
    }
}
