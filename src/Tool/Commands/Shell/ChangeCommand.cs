using System.CommandLine;
using Coordination.Client;

namespace Coordination.Tool.Commands.Shell;

/// <summary><c>cd</c>, which exists only in the interactive shell: chooses the znode at which relative paths begin.</summary>
internal static class ChangeCommand
{
    public const string Name = "cd";

    public static Command Create()
    {
        var path = PathArgument.Create();
        var command = new Command(Name, "Choose the znode at which paths without a slash at the beginning begin.") { path };
        CommandScope.SetAction(command, async scope =>
        {
            string chosen = scope.Arguments.GetValue(path)!;
            var client = await scope.ConnectAsync(isReadOnly: true);
            if (await client.ExistsAsync(chosen, scope.CancellationToken) is null)
                throw new NoNodeException("exists", chosen);
            CurrentZnode.Path = chosen;
        });
        return command;
    }
}
