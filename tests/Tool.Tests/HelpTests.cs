namespace Coordination.Tool.Tests;

/// <summary>The help of the program, from which docs/site/build.py generates the reference of the commands.</summary>
public sealed class HelpTests
{
    [Fact]
    public async Task Help_lists_the_commands_in_groups_and_then_the_options()
    {
        var sections = await ToolHelp.ReadSectionsAsync();

        Assert.Equal(["top", "sessions", "end-session", "restrict"], sections["Find and stop a client"].Select(NameOf));
        Assert.All(sections.SkipLast(1), static group => Assert.InRange(group.Value.Count, 1, 8));
        Assert.Contains("--servers <SERVERS>", sections.Last().Value.Select(NameOf));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Help_explains_every_option_and_states_its_default_once()
    {
        var commands = await ToolHelp.ReadCommandsAsync();
        List<HelpRow> rows = [.. commands.SelectMany(static help => help.Arguments.Concat(help.Options))];

        Assert.All(commands, static help => Assert.EndsWith(".", help.Description));
        Assert.True(rows.Count > 200);
        Assert.All(rows, static row => Assert.Matches(@"^[^\[]", row.Meaning));
        Assert.All(rows, static row => Assert.DoesNotMatch(@"(default|; \S+ if omitted).*\[default: ", row.Meaning));
    }

    [Fact]
    [Trait("Length", "long")]
    public async Task Help_describes_the_JSON_of_every_command_that_has_a_result()
    {
        var commands = await ToolHelp.ReadCommandsAsync();
        var without = commands.Where(static help => help.Json.Length == 0).Select(static help => string.Join(' ', help.Command));

        Assert.Equal("console, migrate follow, edit, lock, elect, cron, shell, completion", string.Join(", ", without));
    }

    private static string NameOf(HelpRow row) => row.Name;
}
