using System.Text.RegularExpressions;

namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>A rule of <c>auth_to_local</c>: <c>DEFAULT</c>, or <c>RULE:[N:FORMAT](FILTER)s/FROM/TO/g</c>.</summary>
/// <remarks>DEFAULT matches the default_realm of krb5.conf, or else the realm of the silo's principal. RULE applies to principals
/// with N components. In FORMAT, $0 is the realm, $1 the name and $2 the host. FILTER must match the whole result. FROM is replaced
/// once, or everywhere with g. The filter and the substitution are optional. The first matching rule gives the name.</remarks>
internal sealed partial class AuthToLocalRule
{
    private readonly int _components;
    private readonly string? _format;
    private readonly Regex? _filter;
    private readonly (Regex From, string To, int MaxCount)? _substitution;

    private AuthToLocalRule(Match rule)
    {
        if (!rule.Groups["format"].Success)
            return;
        _components = int.Parse(rule.Groups["components"].ValueSpan);
        _format = rule.Groups["format"].Value;
        if (Parameter().Matches(_format).Any(parameter => !int.TryParse(parameter.ValueSpan[1..], out int n) || n > _components))
            throw new FormatException($"the format {_format} must have a number from 0 to {_components} after each $");
        if (rule.Groups["filter"] is { Success: true } filter)
            _filter = JavaPattern.Parse(filter.Value, isWhole: true);
        if (rule.Groups["from"] is not { Success: true } from)
            return;
        var pattern = JavaPattern.Parse(from.Value, isWhole: false);
        string replacement = JavaPattern.ParseReplacement(rule.Groups["to"].Value, pattern);
        _substitution = (pattern, replacement, rule.Groups["all"].Success ? -1 : 1);
    }

    /// <summary>Parses rules. White space between them is optional.</summary>
    /// <exception cref="FormatException">A rule is invalid.</exception>
    public static List<AuthToLocalRule> ParseAll(string text)
    {
        var rules = new List<AuthToLocalRule>();
        for (text = text.Trim(); text.Length > 0;)
        {
            if (Rule().Match(text) is not { Success: true } rule)
                throw new FormatException($"expected DEFAULT or RULE:[N:FORMAT](FILTER)s/FROM/TO/g at {text}");
            rules.Add(new AuthToLocalRule(rule));
            text = text[rule.Length..].TrimStart();
        }
        return rules;
    }

    /// <param name="parts">The realm of a principal, its name, and its host if it has one.</param>
    /// <returns>The short name; null if the rule does not match.</returns>
    /// <exception cref="RegexMatchTimeoutException">An expression takes too long.</exception>
    public string? Apply(string[] parts, string defaultRealm)
    {
        if (_format is null)
            return parts[0] == defaultRealm ? parts[1] : null;
        if (parts.Length - 1 != _components)
            return null;
        string name = Parameter().Replace(_format, parameter => parts[int.Parse(parameter.ValueSpan[1..])]);
        if (_filter?.IsMatch(name) == false)
            return null;
        return _substitution is var (from, to, maxCount) ? from.Replace(name, to, maxCount) : name;
    }

    [GeneratedRegex(
        @"\A(?:DEFAULT|RULE:\[(?<components>[0-9]{1,9}):(?<format>[^\]]*)\]"
        + @"(?:\((?<filter>[^)]*)\))?(?:s/(?<from>[^/]*)/(?<to>[^/]*)/(?<all>g)?)?)")]
    private static partial Regex Rule();

    [GeneratedRegex(@"\$[0-9]*")]
    private static partial Regex Parameter();
}
