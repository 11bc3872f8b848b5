using Coordination.Inspection;
using Coordination.Tool.Output;
using PrettyPrompt;
using PrettyPrompt.Completion;
using PrettyPrompt.Consoles;
using PrettyPrompt.Documents;

namespace Coordination.Tool.Commands.Shell;

/// <summary>The prompt of <c>shell</c>, with the keys of bash.</summary>
internal sealed class ShellPrompt : PromptCallbacks, IAsyncDisposable
{

    // Escape closes the list of completions, and does nothing else.
    private static readonly KeyPress s_closeCompletions = new(new ConsoleKeyInfo('\e', ConsoleKey.Escape, false, false, false));
    private static readonly KeyPress s_showCompletions =
        new(new ConsoleKeyInfo(' ', ConsoleKey.Spacebar, false, false, control: true));
    private static readonly KeyPress s_home = new(new ConsoleKeyInfo('\0', ConsoleKey.Home, false, false, false));
    private static readonly KeyPress s_end = new(new ConsoleKeyInfo('\0', ConsoleKey.End, false, false, false));

    private readonly Completer _completer;
    private readonly string[] _options;
    private readonly ShellConsole _console = new();
    private readonly PromptConfiguration _configuration = new();
    private readonly Queue<string> _lines = new();
    private string? _history = HistoryFile.Prepare();
    private Prompt _prompt;
    private string[] _candidates = [];
    private (string Text, int Caret)? _edited;
    // The last input with its passwords, which the prompt's own result lacks.
    private string? _submitted;

    /// <summary>Prepares the prompt and reads the history.</summary>
    /// <param name="completer">Completes the words.</param>
    /// <param name="options">The options of the shell, which apply to each line.</param>
    public ShellPrompt(Completer completer, string[] options)
    {
        _completer = completer;
        _options = options;
        _prompt = new Prompt(_history, this, _console, _configuration);
    }

    /// <summary>Reads a line; returns null after Ctrl-D.</summary>
    public async Task<string?> ReadAsync()
    {
        while (_lines.Count == 0)
        {
            _configuration.Prompt = CurrentZnode.Path is null or "/" ? "coordination> " : $"coordination {Printable.Line(CurrentZnode.Path)}> ";
            _console.HasTypedAheadKeys = true;
            _submitted = null;
            var result = await ReadLineAsync();
            if (result is KeyPressCallbackResult)
                return null;
            // Pasted text can have several lines.
            string[] lines = result.IsSuccess ? (_submitted ?? result.Text).Split('\n') : [];
            // A line from the history would log in as another identity, or overwrite a password.
            if (lines.Any(static line => Secrets.HideInLine(line) == line))
                Messages.Error($"the history hides passwords. Replace {Secrets.Hidden} with the password");
            else
                Array.ForEach(lines, _lines.Enqueue);
        }
        return _lines.Dequeue();
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _prompt.DisposeAsync();
        }
        catch (Exception failure) when (IsFailureOfHistory(failure))
        {
            Messages.Warning($"cannot save the history: {failure.Message}");
        }
    }

    protected override IEnumerable<(KeyPressPattern Pattern, KeyPressCallbackAsync Callback)> GetKeyPressCallbacks() =>
    [
        (new KeyPressPattern(ConsoleModifiers.Control, ConsoleKey.D),
            static (text, _, _) => Task.FromResult(text.Length == 0 ? new KeyPressCallbackResult(text, null) : null)),
    ];

    protected override async Task<KeyPress> TransformKeyPressAsync(
        string text, int caret, KeyPress keyPress, CancellationToken cancellationToken)
    {
        switch (keyPress.ConsoleKeyInfo)
        {
            case { Key: ConsoleKey.Tab, Modifiers: 0 }:
                return await CompleteAsync(text, caret, cancellationToken);
            case { Key: ConsoleKey.A, Modifiers: ConsoleModifiers.Control }:
                return s_home;
            case { Key: ConsoleKey.E, Modifiers: ConsoleModifiers.Control }:
                return s_end;
            case { Key: ConsoleKey.U, Modifiers: ConsoleModifiers.Control }:
                _edited = (text[caret..], 0);
                return s_closeCompletions;
            case { Key: ConsoleKey.K, Modifiers: ConsoleModifiers.Control }:
                _edited = (text[..caret], caret);
                return s_closeCompletions;
            case { Key: ConsoleKey.W, Modifiers: ConsoleModifiers.Control }:
                int start = text[..caret].TrimEnd().LastIndexOf(' ') + 1;
                _edited = (text.Remove(start, caret - start), start);
                return s_closeCompletions;
            // The prompt stores its input after these keys, so the passwords must be gone by then.
            case var key when key is { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control }
                || _configuration.KeyBindings.SubmitPrompt.Matches(key):
                _submitted = text;
                string hidden = string.Join('\n', text.Split('\n').Select(static line => Secrets.HideInLine(line) ?? line));
                _edited = hidden == text ? null : (hidden, hidden.Length);
                return keyPress;
            default:
                return keyPress;
        }
    }

    protected override Task<(string Text, int Caret)> FormatInput(
        string text, int caret, KeyPress keyPress, CancellationToken cancellationToken)
    {
        var edited = _edited ?? (text, caret);
        _edited = null;
        return Task.FromResult(edited);
    }

    // The list opens only on the tab key, because the names of znodes come from the server.
    protected override Task<bool> ShouldOpenCompletionWindowAsync(
        string text, int caret, KeyPress keyPress, CancellationToken cancellationToken) => Task.FromResult(false);

    protected override Task<TextSpan> GetSpanToReplaceByCompletionAsync(
        string text, int caret, CancellationToken cancellationToken) =>
        Task.FromResult(TextSpan.FromBounds(CommandLineText.Parse(text[..caret]).LastWordStart, caret));

    protected override Task<IReadOnlyList<CompletionItem>> GetCompletionItemsAsync(
        string text, int caret, TextSpan spanToBeReplaced, CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<CompletionItem>>(
            [.. _candidates.Select(static candidate => new CompletionItem(CommandLineText.Quote(candidate), candidate))]);

    // The prompt reads and writes the history in the background, and throws the errors during a later line.
    private async Task<PromptResult> ReadLineAsync()
    {
        try
        {
            return await _prompt.ReadLineAsync();
        }
        catch (Exception failure) when (IsFailureOfHistory(failure))
        {
            Console.WriteLine();
            Messages.Warning($"continuing without the history: {failure.Message}. The last line was not run");
            _history = null;
            _prompt = new Prompt(_history, this, _console, _configuration);
            return await _prompt.ReadLineAsync();
        }
    }

    private bool IsFailureOfHistory(Exception failure) =>
        failure is IOException or UnauthorizedAccessException && _history is not null
        && failure.Message.Contains(_history, StringComparison.Ordinal);

    // Inserts what all candidates have in common. If that is nothing new, the list opens.
    private async Task<KeyPress> CompleteAsync(string text, int caret, CancellationToken cancellationToken)
    {
        string before = text[..caret];
        var words = CommandLineText.ParseIncomplete(before);
        _candidates = await _completer.CompleteAsync([.. _options, .. words], cancellationToken) ?? [];
        if (_candidates.Length == 0)
            return s_closeCompletions;
        string common = _candidates.Aggregate(static (one, other) => one[..one.AsSpan().CommonPrefixLength(other)]);
        if (_candidates.Length > 1 && common.Length == words[^1].Length)
            return s_showCompletions;
        string completed = before[..CommandLineText.Parse(before).LastWordStart] + CommandLineText.Quote(common);
        // A path may continue with a slash.
        if (_candidates.Length == 1 && !common.StartsWith('/'))
            completed += ' ';
        _edited = (completed + text[caret..], completed.Length);
        return s_closeCompletions;
    }
}
