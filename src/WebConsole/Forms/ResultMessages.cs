using System.Security.Cryptography;
using System.Text;
using Coordination.WebConsole.Access;

namespace Coordination.WebConsole.Forms;

/// <summary>Passes the result of a form to the next page in its URL, because another silo may serve that page. The message is
/// signed, so that a link cannot make the console report a success.</summary>
internal sealed class ResultMessages(ReadOnlyMemory<byte> key)
{
    public const string Parameter = "done";

    private const int SignatureLength = 16;
    private const int MaxLength = 400;

    public string AddTo(string url, string message)
    {
        string text = string.Concat(message.EnumerateRunes().Take(MaxLength));
        text += text.Length < message.Length ? "…" : "";
        return $"{url}{(url.Contains('?') ? '&' : '?')}{Parameter}={Sign(text)}{Uri.EscapeDataString(text)}";
    }

    /// <returns>Null if the URL has no valid message.</returns>
    public string? Read(ConsoleRequest request) =>
        request.Query(Parameter) is { Length: > SignatureLength } value
        && IUserDirectory.AreEqual(value[..SignatureLength], Sign(value[SignatureLength..]))
            ? value[SignatureLength..]
            : null;

    private string Sign(string text) => Convert.ToHexStringLower(
        HMACSHA256.HashData(HMACSHA256.HashData(key.Span, "console result"u8), Encoding.UTF8.GetBytes(text)))[..SignatureLength];
}
