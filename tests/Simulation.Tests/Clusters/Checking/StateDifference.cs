using Coordination.Engine;
using Coordination.Testing.States;

namespace Coordination.Simulation.Tests.Clusters.Checking;

/// <summary>Formats the difference between two states.</summary>
internal static class StateDifference
{
    private const int MaxLines = 20;

    /// <summary>Returns the lines that only one of the states has.</summary>
    public static string Of(CoordinationState expected, CoordinationState actual)
    {
        string[] before = StateText.Of(expected, []).Split('\n');
        string[] after = StateText.Of(actual, []).Split('\n');
        return string.Join(
            '\n',
            before.Except(after).Select(line => $"log:  {line}").Concat(after.Except(before).Select(line => $"silo: {line}"))
                .Take(MaxLines));
    }
}
