using System.Reflection;
using System.Text.RegularExpressions;
using Coordination.Inspection.Diagnosing;

namespace Coordination.ZooKeeperFrontend.Tests.Diagnosing;

/// <summary>The links from findings and alerts to the page for the person on call.</summary>
public sealed class RunbookTests
{
    private const string Page = "docs/operate/alerts.md";

    [Fact]
    public void Each_cause_links_to_a_section()
    {
        var sections = ReadSections();
        var causes = typeof(Causes).GetFields(BindingFlags.Public | BindingFlags.Static)
            .Select(static constant => $"{constant.GetValue(null)}").ToList();
        Assert.Contains(Causes.NoResponse, causes);
        foreach (string cause in causes)
            Assert.True(sections.ContainsKey(Causes.RunbookOf(cause)), $"{Page} has no section for {cause}");
    }

    [Fact]
    public void Each_alert_links_to_a_section_that_names_it()
    {
        var sections = ReadSections();
        string[] rules = Read("deploy/monitoring/alerts.yml").Split("- alert: ");
        Assert.True(rules.Length > 1);
        foreach (string rule in rules.Skip(1))
        {
            string alert = rule.Split('\n')[0];
            string link = Regex.Match(rule, "runbook: \"(.+)\"").Groups[1].Value;
            Assert.True(sections.GetValueOrDefault(link, "").Contains(alert), $"{alert} has the wrong link '{link}'");
        }
    }

    // The text of each section, by its link. Each heading is one word, so its anchor is that word in lower case.
    private static Dictionary<string, string> ReadSections() =>
        Read(Page).Split("\n### ").Skip(1).ToDictionary(static text => Page + "#" + text.Split('\n')[0].ToLowerInvariant());

    private static string Read(string file) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, file)).ReplaceLineEndings("\n");
}
