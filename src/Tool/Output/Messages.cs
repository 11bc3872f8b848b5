using Coordination.Inspection;

namespace Coordination.Tool.Output;

/// <summary>Messages for the user, which go to standard error.</summary>
internal static class Messages
{
    public static void Error(string message) => Hint($"coordination: {message}");

    public static void Warning(string message) => Error($"warning: {message}");

    /// <summary>Writes an error over the ^C of the terminal.</summary>
    public static void AfterInterruption(string message)
    {
        if (!ToolHost.Current.IsErrorRedirected)
            ToolHost.Current.Error.Write('\r');
        Error(message);
    }

    public static void Hint(string message) => ToolHost.Current.Error.WriteLine(Printable.Lines(message));
}
