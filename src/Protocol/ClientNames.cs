using System.Globalization;
using System.Reflection;
using System.Text;

namespace Coordination.Protocol;

/// <summary>The names under which clients appear in lists of sessions and in the history. A name is chosen by its client, and
/// proves nothing.</summary>
public static class ClientNames
{
    /// <summary>The maximum length of a name in UTF-8.</summary>
    public const int MaxBytes = 200;

    /// <summary>The scheme of the auth request that carries a name. Servers that do not know names accept it with any data, and
    /// grant nothing for it.</summary>
    public const string Scheme = "ip";

    /// <summary>Precedes the name in that request, and distinguishes it from an address.</summary>
    public const string Prefix = "name=";

    /// <summary>The name of this process among the instances of its application: <c>machine:pid</c>.</summary>
    public static string Instance { get; } = FormattableString.Invariant($"{Environment.MachineName}:{Environment.ProcessId}");

    /// <summary>The default name of a client: <c>application@machine:pid</c>. The application is the name of the entry
    /// assembly.</summary>
    public static string Default { get; } = Clean($"{Assembly.GetEntryAssembly()?.GetName().Name ?? "dotnet"}@{Instance}")!;

    /// <summary>Cuts a name to <see cref="MaxBytes"/>, and replaces control characters, line breaks, formatting characters and
    /// unpaired surrogates with U+FFFD.</summary>
    /// <returns>Null if the name is null or empty.</returns>
    public static string? Clean(string? name)
    {
        if (string.IsNullOrEmpty(name))
            return null;
        if (name.Length <= MaxBytes && !name.AsSpan().ContainsAnyExceptInRange(' ', '~'))
            return name;
        var cleaned = new StringBuilder();
        int bytes = 0;
        foreach (var rune in name.EnumerateRunes())
        {
            var kept = IsInvisible(rune) ? Rune.ReplacementChar : rune;
            if ((bytes += kept.Utf8SequenceLength) > MaxBytes)
                break;
            cleaned.Append(kept.ToString());
        }
        return cleaned.ToString();
    }

    /// <summary>Rejects a name that <see cref="Clean"/> would change.</summary>
    /// <param name="name">The name; empty for none.</param>
    /// <param name="parameterName">The option, for the exception.</param>
    /// <exception cref="ArgumentException">The name is null, is too long, or has an invisible character.</exception>
    public static void Validate(string name, string parameterName)
    {
        ArgumentNullException.ThrowIfNull(name, parameterName);
        if (name.Length > 0 && Clean(name) != name)
        {
            throw new ArgumentException(
                $"the name of a client has at most {MaxBytes} bytes in UTF-8, and no control or formatting characters",
                parameterName);
        }
    }

    private static bool IsInvisible(Rune rune) => Rune.GetUnicodeCategory(rune) is
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator;
}
