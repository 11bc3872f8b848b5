using System.CommandLine;
using System.Diagnostics;
using Coordination.Client;
using Coordination.Client.Recipes;
using Coordination.Inspection.Formats;
using Coordination.Tool.Commands.Programs;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;

namespace Coordination.Tool.Commands;

/// <summary><c>edit</c>: changes the data of a znode in an editor.</summary>
internal static class EditCommand
{
    private const string OtherName = "data";

    public static Command Create()
    {
        var path = PathArgument.Create();
        var command = new Command("edit", "Change the data of a znode in your editor ($VISUAL, $EDITOR).") { path };
        CommandScope.SetAction(command, scope => RunAsync(scope, scope.Arguments.GetValue(path)!));
        return command;
    }

    private static async Task RunAsync(CommandScope scope, string path)
    {
        if (Console.IsInputRedirected || Console.IsOutputRedirected)
            throw new ToolException(ExitCode.Usage, "edit needs a terminal; use set --file");
        var client = await scope.ConnectAsync();
        var old = await client.GetDataAsync(path, scope.CancellationToken);
        // Only the user can read the folder.
        string folder = LocalFiles.CreateTemporaryFolder("coordination-edit-");
        string file = Path.Combine(folder, FileName(path));
        try
        {
            await File.WriteAllBytesAsync(file, old.Data, scope.CancellationToken);
        }
        catch
        {
            Directory.Delete(folder, recursive: true);
            throw;
        }
        // Editors give their swap and backup files, which can be in other folders, the mode of this one.
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        try
        {
            await EditAsync(file, scope.CancellationToken);
            var data = WithoutAddedLineEnd(old.Data, await File.ReadAllBytesAsync(file, scope.CancellationToken));
            if (data.Span.SequenceEqual(old.Data.Span))
            {
                Messages.Hint($"{path} was not changed.");
            }
            else
            {
                if (DataSyntax.FindBreakage(path, old.Data.Span, data.Span) is { } breakage)
                    await Confirmation.AskAsync($"{breakage} Save it anyway?", scope.CancellationToken);
                await ConditionalWrite.SetDataAsync(client, path, data, old.Stat.Version, scope.CancellationToken);
            }
        }
        catch (Exception exception) when (FailureMessage.Of(exception) is { } failure)
        {
            string reason = exception is BadVersionException ? $"another client has changed {path} meanwhile" : failure.Message;
            throw new ToolException(failure.ExitCode, $"{reason}. Your text is in {file}");
        }
        Directory.Delete(folder, recursive: true);
    }

    // Editors choose colours by the end of the name.
    private static string FileName(string path)
    {
        string name = path[(path.LastIndexOf('/') + 1)..];
        return name.Length is > 0 and < 100 && name.All(static letter => char.IsAsciiLetterOrDigit(letter) || letter is '.' or '-' or '_')
            ? name : OtherName;
    }

    private static async Task EditAsync(string file, CancellationToken cancellationToken)
    {
        string? editor = ConnectionOptions.OptionalVariable("VISUAL") ?? ConnectionOptions.OptionalVariable("EDITOR");
        // The variable can contain options, and is a command of the shell.
        var program = OperatingSystem.IsWindows() ? new ProcessStartInfo(editor ?? "notepad", [file])
            : new ProcessStartInfo("/bin/sh", ["-c", $"{editor ?? "vi"} \"$1\"", "sh", file]);
        int? exitCode = await new GuardedProgram(program, TimeSpan.Zero).RunAsync(CancellationToken.None, cancellationToken);
        if (exitCode != 0)
            throw new ToolException(ExitCode.Failure, $"the editor has ended with the exit code {exitCode}, so nothing was changed");
    }

    // Most editors end the last line of a file.
    private static ReadOnlyMemory<byte> WithoutAddedLineEnd(ReadOnlyMemory<byte> old, ReadOnlyMemory<byte> data) =>
        data.Span.EndsWith("\n"u8) && !old.Span.EndsWith("\n"u8) ? data[..^1] : data;
}
