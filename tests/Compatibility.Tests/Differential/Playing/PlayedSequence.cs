using System.Globalization;
using System.Text;
using Coordination.Compatibility.Tests.Differential.Comparing;

namespace Coordination.Compatibility.Tests.Differential.Playing;

/// <summary>The result of a sequence up to its first unwanted difference.</summary>
/// <param name="Steps">The steps with their responses.</param>
/// <param name="Difference">The difference at the last step; null if there is none.</param>
internal sealed record PlayedSequence(IReadOnlyList<PlayedStep> Steps, string? Difference)
{
    /// <summary>Formats the responses of both servers.</summary>
    public string Transcript()
    {
        var text = new StringBuilder();
        foreach (var (step, ours, theirs) in Steps)
        {
            text.Append(CultureInfo.InvariantCulture, $"session {step.Session}: {step}\n");
            for (int session = 0; session < ours.Sessions.Length; session++)
            {
                Append(text, session, "silo     ", ours.Sessions[session]);
                Append(text, session, "zookeeper", theirs.Sessions[session]);
            }
        }

        return text.ToString();
    }

    private static void Append(StringBuilder text, int session, string server, IReadOnlyList<Item> items)
    {
        foreach (var item in items)
            text.Append(CultureInfo.InvariantCulture, $"    {session} {server} {item.Shown}\n");
    }
}
