namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class DataArgumentTests
{
    [Theory]
    [InlineData("cp /a /b --to ''", "--to is empty. Give it a value, or remove it")]
    [InlineData("mv /a /b --to host:abc", "--to needs host:port,host:port/root, not 'host:abc'.")]
    [InlineData("mirror /a /b --yes --to host:1,:2", "--to needs host:port,host:port/root, not 'host:1,:2'.")]
    [InlineData("cp /a /b --to host/a//b", "The root '/a//b' in --to is not a path: it has an empty name between two slashes.")]
    [InlineData("export / ''", "FILE needs the name of a file.")]
    [InlineData("import ''", "FILE needs the name of a file.")]
    [InlineData("diff ''", "FILE needs the name of a file.")]
    public async Task Invalid_argument_ends_the_program_with_one_clear_line(string arguments, string message)
    {
        // No server listens here.
        var run = await ToolRun.RunShellAsync($"127.0.0.1:{FreePort.Take()}", $"coordination {arguments}");
        Assert.Equal($"coordination: {message}", run.Error.Split("\nTry '")[0]);
        Assert.Equal(2, run.ExitCode);
    }
}
