using System.Collections;
using Coordination.Hosting.Options;
using Coordination.Spelling;

namespace Coordination.Tool.Connecting;

/// <summary>Finds variables that were probably meant to choose the servers, a login or TLS. Without them, a command would reach
/// another service, or send its password unencrypted.</summary>
internal static class MisspeltVariables
{
    private const string Prefix = "COORDINATION_";
    private const string OfClient = "CLIENT_";
    private const int CharactersPerMistake = 3;
    private const int MaxMistakes = 2;

    private static readonly string[] s_known =
    [
        "SERVERS", "DIGEST", "DIGEST_HOSTS", "SASL", "CLIENT_TLS", "CLIENT_TLS_CA", "CLIENT_TLS_CERT", "CLIENT_TLS_KEY",
        "CLIENT_KERBEROS", "CLIENT_KEYTAB", "CLIENT_PRINCIPAL", "CLIENT_SERVICE_PRINCIPAL",
    ];

    /// <exception cref="ToolException">There is such a variable.</exception>
    public static void ExpectNone()
    {
        foreach (DictionaryEntry variable in Environment.GetEnvironmentVariables())
        {
            string name = (string)variable.Key;
            bool isUnknown = name.StartsWith(Prefix, StringComparison.Ordinal) && !s_known.Contains(name[Prefix.Length..]);
            if (isUnknown && variable.Value is not "" && FindMeant(name[Prefix.Length..]) is { } meant)
            {
                throw new ToolException(
                    ExitCode.Usage, $"unknown variable {name}; did you mean {Prefix}{meant}? Otherwise remove or rename it");
            }
        }
    }

    // A silo and the tool can share their variables, as in a container.
    private static string? FindMeant(string name)
    {
        string nearest = s_known.MinBy(DistanceTo)!;
        bool isSimilar = DistanceTo(nearest) <= Math.Min(MaxMistakes, nearest.Length / CharactersPerMistake);
        return isSimilar && OptionNames.Find(name) is null ? nearest : null;

        int DistanceTo(string known) => known == OfClient + name ? 0 : EditDistance.Between(name, known);
    }
}
