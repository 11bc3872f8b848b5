namespace Coordination.Client.Recipes;

/// <summary>What the result of a job and a dead letter keep of an exception.</summary>
internal static class FailureText
{
    private const int MaxLength = 500;
    private const int MaxMessages = 5;
    private const string Separator = " ---> ";

    /// <summary>Joins the messages of an exception and its causes. They share the room, so a long one hides no other.</summary>
    internal static string Of(Exception exception)
    {
        var messages = new List<string>();
        for (var cause = exception; cause is not null; cause = cause.InnerException)
        {
            // Many wrappers repeat the message of their cause. Only the beginning of a message is certain to be kept.
            string message = cause.Message;
            if (messages is not [.., var outer]
                || (outer != message && !Cut(outer, MaxLength / (MaxMessages + 1)).Contains(message, StringComparison.Ordinal)))
            {
                messages.Add(message);
            }
        }
        if (messages.Count > MaxMessages)
            messages.RemoveRange(1, messages.Count - MaxMessages);
        int room = MaxLength - (Separator.Length * (messages.Count - 1));
        int share = room;
        while (messages.Sum(message => Math.Min(message.Length, share)) > room)
            share--;
        return string.Join(Separator, messages.Select(message => Cut(message, share)));
    }

    /// <summary>Limits the length of a text. An ellipsis ends a text that was cut.</summary>
    internal static string Cut(string text, int length) =>
        text.Length <= length ? text : text[..(char.IsHighSurrogate(text[length - 2]) ? length - 2 : length - 1)] + "…";
}
