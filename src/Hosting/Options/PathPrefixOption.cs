namespace Coordination.Hosting.Options;

/// <summary>The beginning of the path in URLs, such as <c>/coordination</c>; empty by default.</summary>
internal sealed class PathPrefixOption(string name) : Option(name)
{
    public const string Expected = "a path such as /coordination, with names of ASCII letters, digits and - . _ ~";

    /// <summary>Returns the prefix without a final slash; null if the text is no prefix.</summary>
    /// <remarks>The accepted characters need no escapes in URLs, HTML and cookies.</remarks>
    public static string? Parse(string text)
    {
        string prefix = text.EndsWith('/') ? text[..^1] : text;
        return prefix.Split('/') is ["", .. var names] && names.All(IsName) ? prefix : null;

        static bool IsName(string name) => name is not ("" or "." or "..")
            && name.All(static character => char.IsAsciiLetterOrDigit(character) || character is '-' or '.' or '_' or '~');
    }

    public string Read(IConfiguration values) => Text(values) is not { } text ? "" : Parse(text) ?? throw Invalid(text, Expected);

    public override void Check(IConfiguration values) => Read(values);
}
