using static Coordination.Tool.Tests.DataTesting;

namespace Coordination.Tool.Tests;

[Trait("Length", "long")]
public sealed class OutputTests(Servers servers)
{
    [Fact]
    public async Task Watch_ends_when_the_reader_closes_the_pipe()
    {
        await using var client = await ConnectAsync(servers[ServerKind.Silo]);
        Assert.True((await client.CreateAsync("/piped", [])).IsOk);
        var running = CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            { coordination watch /piped; echo "exit code $?" >ended; } | head -1 >first
            cat ended
            grep -c 'update /piped$' first
            """);
        // The watch is set at some time after the start.
        while (!running.IsCompleted)
        {
            Assert.True((await client.SetDataAsync("/piped", [])).IsOk);
            await Task.Delay(50);
        }
        var run = await running;
        Assert.Equal("exit code 141\n1\n", run.Text);
        Assert.Empty(run.Error);
    }

    [Fact]
    public async Task Commands_end_quietly_when_no_program_reads_the_pipe()
    {
        await CreateAsync(servers[ServerKind.ZooKeeper], "/unread", "/unread/a");
        var run = await CoordinatingShell.RunAsync($"{servers[ServerKind.ZooKeeper]}/unread", """
            mkfifo pipe
            exec 3<>pipe 4>pipe 3<&-
            for command in 'find /' 'tree /' 'tree / -o json' 'ls --long /' 'stat /' 'completion bash'; do
              coordination $command >&4
              echo "$command $?"
            done
            """);
        Assert.All(run.Text.TrimEnd().Split('\n'), static line => Assert.EndsWith(" 141", line));
        Assert.Empty(run.Error);
    }

    [Fact]
    public async Task Commands_append_to_the_file_of_a_script()
    {
        var run = await CoordinatingShell.RunAsync(servers[ServerKind.Silo], """
            { coordination create /appended; coordination get /appended -o json; coordination create /appended/child; } >file
            head -2 file; tail -1 file
            """);
        Assert.Equal("/appended\n{\n/appended/child\n", run.Text);
    }
}
