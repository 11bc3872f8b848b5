using Coordination.WebConsole.Forms;
using Microsoft.Extensions.Logging;

namespace Coordination.WebConsole.Changing;

/// <summary>Logs the changes of the console and the API in the format of the audit log, if the server has none.</summary>
/// <param name="logger">The log; null if the server writes the lines.</param>
internal sealed partial class ChangeAudit(ILogger? logger)
{
    /// <summary>Makes changes, and logs them with their result.</summary>
    /// <param name="request">The request.</param>
    /// <param name="changes">The lines of the log.</param>
    /// <param name="change">Makes the changes.</param>
    /// <param name="hasChanged">Whether the outcome includes the change of a path; null if every outcome does.</param>
    public async Task<T> RecordAsync<T>(
        ConsoleRequest request, IEnumerable<(string Operation, string Path)> changes, Func<Task<T>> change,
        Func<T, string, bool>? hasChanged = null)
    {
        Func<string, string> resultOf = static _ => "unknown";
        try
        {
            var outcome = await change();
            resultOf = path => hasChanged?.Invoke(outcome, path) == false ? "failure" : "success";
            return outcome;
        }
        catch (Exception e) when (e is ConsoleException or FormatException
            or (CoordinationException and not (ConnectionLossException or SessionExpiredException)))
        {
            resultOf = static _ => "failure";
            throw;
        }
        catch (QuestionException)
        {
            // Nothing was tried yet.
            changes = [];
            throw;
        }
        finally
        {
            if (logger is not null)
            {
                string user = Printable.Line(request.Visitor.User!.Name);
                string address = request.Visitor.Remote.Address.ToString();
                foreach (var (operation, path) in changes)
                    LogChange(logger, user, address, operation, Printable.Line(path), resultOf(path));
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information, Message = "user={User}\tip={Ip}\toperation={Operation}\tznode={Path}\tresult={Result}")]
    private static partial void LogChange(ILogger logger, string user, string ip, string operation, string path, string result);
}
