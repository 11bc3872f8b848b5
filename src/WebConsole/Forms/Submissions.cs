using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Forms;

/// <summary>Remembers the latest forms that have changed something, so that a double click or the Back button does not repeat the
/// change.</summary>
internal sealed class Submissions
{
    private const int MaxRemembered = 1024;

    // The oldest first. A submission that has certainly changed nothing is removed at its end.
    private readonly OrderedDictionary<string, Task<FormOutcome>> _outcomes = [];

    /// <summary>Submits a form, unless its user has sent the same fields to the same URL before. Then the outcome is that of the
    /// first submission, which may still be running.</summary>
    public async Task<(FormOutcome Outcome, bool IsRepeated)> RunOnceAsync(
        ConsoleRequest request, FormFields fields, Func<Task<FormOutcome>> submit)
    {
        string key = KeyOf(request, fields);
        var own = new TaskCompletionSource<FormOutcome>(TaskCreationOptions.RunContinuationsAsynchronously);
        var first = Register(key, own.Task);
        if (first != own.Task)
            return (await first.WaitAsync(request.Token), true);
        try
        {
            var outcome = await submit();
            if (outcome is not FormOutcome.Done)
                Forget(key);
            own.SetResult(outcome);
            return (outcome, false);
        }
        catch (Exception e)
        {
            bool isRejected = e is QuestionException
                || ConsoleException.Of(e) is { Status: not StatusCodes.Status503ServiceUnavailable };
            if (isRejected)
                Forget(key);
            own.SetException(isRejected ? e : new ConsoleException(
                StatusCodes.Status503ServiceUnavailable, "This form was sent before, and its change may have been applied."));
            throw;
        }
    }

    private static string KeyOf(ConsoleRequest request, FormFields fields)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var values = fields.All.SelectMany(static field => field.Value.Prepend(field.Key));
        foreach (string? text in values.Prepend($"{request.Visitor.User} {request.UrlPath}{request.Http.Request.QueryString}"))
            hash.AppendData(Encoding.UTF8.GetBytes($"{text?.Length}:{text}"));
        return Convert.ToHexString(hash.GetHashAndReset());
    }

    private Task<FormOutcome> Register(string key, Task<FormOutcome> outcome)
    {
        lock (_outcomes)
        {
            if (_outcomes.TryAdd(key, outcome) && _outcomes.Count > MaxRemembered)
                _outcomes.RemoveAt(0);
            return _outcomes[key];
        }
    }

    private void Forget(string key)
    {
        lock (_outcomes)
            _outcomes.Remove(key);
    }
}
