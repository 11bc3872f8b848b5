namespace Coordination.WebConsole.Forms;

/// <summary>What follows the submission of a form.</summary>
internal abstract record FormOutcome
{
    /// <summary>The change was made.</summary>
    /// <param name="Url">The page that the browser opens.</param>
    /// <param name="Message">What has happened, for that page.</param>
    public sealed record Done(string Url, string Message) : FormOutcome;

    /// <summary>Nothing was changed yet, and a further page follows, such as a summary.</summary>
    public sealed record Next(Func<ConsoleRequest, Task> ShowAsync) : FormOutcome;
}

/// <summary>What the user must confirm before a form takes effect.</summary>
/// <param name="Title">The question.</param>
/// <param name="Text">The consequence.</param>
/// <param name="Button">The answer that confirms it.</param>
/// <param name="Fields">The fields that are sent again, together with <see cref="Confirm"/>.</param>
public sealed record Question(string Title, string Text, string Button, FormFields Fields)
{
    public const string Confirm = "confirm";

    /// <summary>Shows the form again, with its text.</summary>
    public const string Decline = "decline";
}

/// <summary>Interrupts the submission of a form before its first write, to ask the user.</summary>
internal sealed class QuestionException(Question question) : Exception(question.Title)
{
    public Question Question => question;
}
