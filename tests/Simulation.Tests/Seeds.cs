using System.Globalization;

namespace Coordination.Simulation.Tests;

/// <summary>What the three simulations have in common: a seed decides everything in a run.</summary>
internal static class Seeds
{
    private const int MaxTraceLines = 300;

    /// <summary>Returns the number in an environment variable; null if it is not set.</summary>
    public static int? Number(string variable) =>
        Environment.GetEnvironmentVariable(variable) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : null;

    /// <summary>The command that runs only one test, whether it is long or not, with some variables.</summary>
    public static string Command(string variables, Type type, string test) =>
        $"To repeat it: COORDINATION_TESTS=all {variables} dotnet test -c Release tests/Simulation.Tests "
        + $"--filter {type.FullName}.{test}";

    /// <summary>Fails a test with the end of the trace of a run.</summary>
    public static void Fail(string failure, List<string> trace, string command) =>
        Assert.Fail($"{failure}\n\nThe last steps:\n{string.Join('\n', trace.TakeLast(MaxTraceLines))}\n\n{command}");

    /// <summary>Expects that the failure of at least one run begins with a text.</summary>
    /// <remarks>A test whose search is long names the seed that it has printed. That seed is tried first. After a change of the
    /// simulation, the search finds another one.</remarks>
    /// <returns>The first such seed, and its failure.</returns>
    public static string Find(string finding, int maxSeed, Func<int, string?> play, int knownSeed = 1)
    {
        var others = new SortedSet<string>(StringComparer.Ordinal);
        foreach (int seed in Enumerable.Range(1, maxSeed).Prepend(knownSeed).Distinct())
        {
            if (play(seed) is not { } failure)
                continue;
            if (failure.StartsWith(finding, StringComparison.Ordinal))
                return $"seed {seed}: {failure}";
            others.Add(failure.Split(':')[0]);
        }
        throw Xunit.Sdk.FailException.ForFailure($"{maxSeed} runs have not found '{finding}', but [{string.Join(", ", others)}]");
    }
}
