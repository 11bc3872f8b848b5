namespace Coordination.Client.Tests.Documentation;

/// <summary>The SQL of docs/develop/locks.md.</summary>
[Trait("Length", "long")]
public sealed class FencingExampleTests
{
    [LinuxFact]
    public async Task Statement_rejects_only_an_earlier_holder()
    {
        string update = (await DocumentationPage.ReadCodeAsync("docs/develop/locks.md"))["sql"].Single();
        string updatedRows = await UserMachine.RunAsync(RepositoryRoot.Path, $"""
            python3 <<'END'
            import sqlite3
            database = sqlite3.connect(':memory:')
            database.execute("CREATE TABLE fences (name text PRIMARY KEY, token bigint NOT NULL)")
            print(*(database.execute('''{update}''', dict(name='report', token=token)).rowcount for token in (7, 9, 7, 9)))
            END
            """);
        Assert.Equal("1 1 0 1\n", updatedRows);
    }
}
