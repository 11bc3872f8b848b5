using System.Text;
using System.Text.RegularExpressions;

namespace Coordination.Hosting.Options;

/// <summary>Parses a JAAS configuration file, such as ZooKeeper's <c>java.security.auth.login.config</c>.</summary>
/// <remarks>It consists of sections <c>NAME { MODULE FLAG NAME = VALUE ... ; ... } ;</c>.</remarks>
internal sealed partial class JaasFile
{
    /// <summary>The section for the logins of clients.</summary>
    public const string Server = "Server";

    private readonly List<Token> _tokens;
    private readonly Dictionary<string, List<JaasModule>> _sections = [];
    private int _next;

    private JaasFile(string text) => _tokens = [.. Tokens(text)];

    private Token Current =>
        _next < _tokens.Count ? _tokens[_next] : throw new FormatException("unexpected end of the file");

    /// <summary>The modules of a section; empty if it is missing.</summary>
    public IReadOnlyList<JaasModule> this[string section] => _sections.GetValueOrDefault(section) ?? [];

    /// <summary>Whether a text is a JAAS file rather than lines <c>user:password</c>.</summary>
    public static bool IsJaas(string text) => Beginning().IsMatch(text);

    /// <exception cref="FormatException">The text is invalid; the message names the line.</exception>
    public static JaasFile Parse(string text)
    {
        var file = new JaasFile(text);
        while (file._next < file._tokens.Count)
            file.ReadSection();
        return file;
    }

    public bool HasSection(string name) => _sections.ContainsKey(name);

    [GeneratedRegex("""^(?:\s|//[^\n]*|/\*[\s\S]*?\*/)*"?[^\s{};=":#/]+"?(?:\s|//[^\n]*|/\*[\s\S]*?\*/)*\{""")]
    private static partial Regex Beginning();

    private static IEnumerable<Token> Tokens(string text)
    {
        int line = 1;
        for (int i = 0; i < text.Length;)
        {
            int start = i;
            if (text[i] is '{' or '}' or ';' or '=')
            {
                i++;
                yield return new Token(text[start..i], line);
            }
            else if (text[i] == '"')
            {
                string value = Quoted(text, line, ref i);
                yield return new Token(value, line) { IsQuoted = true };
            }
            else if (SpaceAt(text, i) is > 0 and var length)
            {
                line += text.AsSpan(i, length).Count('\n');
                i += length;
            }
            else
            {
                while (i < text.Length && !char.IsWhiteSpace(text[i]) && text[i] is not ('{' or '}' or ';' or '=' or '"'))
                    i++;
                yield return new Token(text[start..i], line);
            }
        }
    }

    // The length of white space or a comment; 0 for anything else.
    private static int SpaceAt(string text, int i)
    {
        if (char.IsWhiteSpace(text[i]))
            return 1;
        if (string.CompareOrdinal(text, i, "//", 0, 2) == 0)
            return (text.IndexOf('\n', i) is var end and >= 0 ? end : text.Length) - i;
        if (string.CompareOrdinal(text, i, "/*", 0, 2) == 0)
            return (text.IndexOf("*/", i + 2, StringComparison.Ordinal) is var end and >= 0 ? end + 2 : text.Length) - i;
        return 0;
    }

    private static string Quoted(string text, int line, ref int i)
    {
        var value = new StringBuilder();
        for (i++; i < text.Length && text[i] != '\n'; i++)
        {
            if (text[i] == '"')
            {
                i++;
                return value.ToString();
            }
            value.Append(text[i] == '\\' && i + 1 < text.Length ? Escaped(text, ref i) : text[i]);
        }
        throw new FormatException($"line {line}: unterminated quoted string");
    }

    // The escapes of java.io.StreamTokenizer: letters for control characters, and one to three octal digits. Other characters
    // represent themselves.
    private static char Escaped(string text, ref int i)
    {
        char first = text[++i];
        if (first is < '0' or > '7')
        {
            return first switch
            {
                'a' => '\a',
                'b' => '\b',
                'f' => '\f',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'v' => '\v',
                _ => first,
            };
        }
        int maxDigits = first <= '3' ? 3 : 2;
        int value = first - '0';
        for (int digits = 1; digits < maxDigits && i + 1 < text.Length && text[i + 1] is >= '0' and <= '7'; digits++)
            value = value * 8 + text[++i] - '0';
        return (char)value;
    }

    private void ReadSection()
    {
        string name = Take().Text;
        _sections.TryAdd(name, []);
        Expect("{");
        while (!Current.IsMark("}"))
            _sections[name].Add(ReadModule());
        _next++;
        Expect(";");
    }

    private JaasModule ReadModule()
    {
        var module = Take();
        Take();
        var options = new Dictionary<string, Token>();
        while (!Current.IsMark(";"))
        {
            var name = Take();
            Expect("=");
            options[name.Text] = Take();
        }
        _next++;
        return new JaasModule(module.Text, module.Line, options);
    }

    private Token Take()
    {
        var token = Current;
        _next++;
        return token;
    }

    private void Expect(string mark)
    {
        var token = Take();
        // Without the token, which can be a password.
        if (!token.IsMark(mark))
            throw new FormatException($"line {token.Line}: expected {mark}");
    }

    public readonly record struct Token(string Text, int Line)
    {
        public bool IsQuoted { get; init; }

        public bool IsMark(string mark) => !IsQuoted && Text == mark;
    }
}
