using System.Text;

namespace Coordination.Testing;

/// <summary>Runs the console examples of a documentation page.</summary>
public static class DocumentationExamples
{
    private const char Separator = '\u001e';

    // An overloaded machine needs seconds to start a program.
    private static readonly TimeSpan s_timeoutOfExample = TimeSpan.FromSeconds(15);

    /// <summary>Runs all examples in one script, and compares what they print with the page.</summary>
    /// <param name="page">The path of the page in the repository.</param>
    /// <param name="run">Runs lines of bash with a timeout.</param>
    /// <param name="withoutVariables">Replaces what differs between runs.</param>
    public static async Task CheckAsync(
        string page, Func<string, TimeSpan, Task<ToolRun>> run, Func<string, string> withoutVariables)
    {
        var blocks = (await DocumentationPage.ReadCodeAsync(page))["console"];
        string[][] examples =
        [
            .. blocks.SelectMany(static block => ("\n" + block).Split("\n$ ").Skip(1))
                .Select(static example => $"{example}\n".Split('\n', 2)),
        ];
        Assert.NotEmpty(examples);
        var script = new StringBuilder("exec 2>&1\n");
        foreach (string[] example in examples)
            script.Append($"{example[0]}\nprintf '{Separator}'\n");
        string[] outputs = (await run(script.ToString(), s_timeoutOfExample * examples.Length)).Text.Split(Separator);
        Assert.Equal(examples.Length + 1, outputs.Length);
        foreach (var (example, output) in examples.Zip(outputs))
            Assert.Equal($"$ {example[0]}\n{withoutVariables(example[1])}", $"$ {example[0]}\n{withoutVariables(output)}");
    }
}
