using PrettyPrompt.Consoles;

namespace Coordination.Tool.Commands.Shell;

/// <summary>The terminal of <c>shell</c>, which keeps what is typed while a command runs.</summary>
internal sealed class ShellConsole : SystemConsole, IConsole
{
    /// <summary>Whether the next keys may have been typed before the prompt was shown. They are processed one by one: the library
    /// would take them for pasted text, in which Enter does not run the line.</summary>
    public bool HasTypedAheadKeys { get; set; }

    bool IConsole.KeyAvailable => !HasTypedAheadKeys && KeyAvailable;

    // The running command handles Ctrl-C itself; the library would keep a second one from ending the program.
    event ConsoleCancelEventHandler IConsole.CancelKeyPress
    {
        add { }
        remove { }
    }

    ConsoleKeyInfo IConsole.ReadKey(bool intercept)
    {
        HasTypedAheadKeys &= KeyAvailable;
        return ReadKey(intercept);
    }
}
