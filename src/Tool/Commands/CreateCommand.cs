using System.CommandLine;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>create</c>: creates a znode and prints its path.</summary>
internal sealed class CreateCommand
{
    private readonly Argument<string> _path = PathArgument.Create();
    private readonly DataInput _data = new();
    private readonly ZnodeOptions _options = new();

    private readonly Option<bool> _withParents = new("--parents", "-p") { Description = "create missing parents" };

    private readonly Option<bool> _isEphemeral =
        new("--ephemeral", "-e") { Description = "keep the znode only while this command runs, until Ctrl-C" };

    public static Command Create() => new CreateCommand().Build();

    private Command Build()
    {
        var command = new Command("create", "Create a znode and print its path.") { _path };
        _data.AddTo(command);
        command.Options.Add(_withParents);
        command.Options.Add(_isEphemeral);
        _options.AddTo(command);
        command.Validators.Add(result =>
        {
            if (result.GetResult(_isEphemeral) is not null && _options.AreForExpiry(result))
                result.AddError("--ephemeral excludes --container and --ttl.");
        });
        CommandScope.SetAction(command, RunAsync);
        return command;
    }

    private async Task RunAsync(CommandScope scope)
    {
        string path = scope.Arguments.GetValue(_path)!;
        var options = _options.ReadMode(scope.Arguments, scope.Arguments.GetValue(_isEphemeral));
        var acl = _options.ReadAcl(scope.Arguments);
        byte[] data = await _data.ReadAsync(scope.Arguments, scope.MaxRequestLength, scope.CancellationToken) ?? [];
        var client = await scope.ConnectAsync();
        if (scope.Arguments.GetValue(_withParents))
        {
            string remedy = acl is null ? InheritedAcl.PassOption : "pass an --acl that lets you create children";
            await MissingParents.CreateAsync(client, path, acl, remedy, scope.CancellationToken);
        }
        var session = await client.ConnectedAsync(scope.CancellationToken);
        try
        {
            acl ??= (await ParentAcl.ReadAsync(client, path, scope.CancellationToken)).Copy(InheritedAcl.PassOption);
            Print(scope, await client.CreateAsync(path, data, options with { Acl = acl }, scope.CancellationToken));
        }
        catch (NoNodeException)
        {
            throw new ToolException(ExitCode.NotFound, $"the parent of {path} does not exist; --parents creates it");
        }
        if (scope.Arguments.GetValue(_isEphemeral))
            await HoldAsync(session, scope.CancellationToken);
    }

    private static void Print(CommandScope scope, CreatedZnode created)
    {
        if (scope.IsJson)
        {
            JsonOutput.Write(new StatJson(created.Path, created.Stat));
            return;
        }
        using var output = StandardOutput.OpenText();
        output.WriteLine(Printable.Line(created.Path));
    }

    private static async Task HoldAsync(ClientSession session, CancellationToken cancellationToken)
    {
        Messages.Hint("The znode exists until Ctrl-C.");
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(session.Ended, cancellationToken);
        try
        {
            await Task.Delay(Timeout.InfiniteTimeSpan, ended.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.NoConnection, "the session has expired, and the znode with it");
        }
    }
}
