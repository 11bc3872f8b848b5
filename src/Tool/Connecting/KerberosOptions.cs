using System.CommandLine;
using Coordination.Client;
using Coordination.Tool.Commands;

namespace Coordination.Tool.Connecting;

/// <summary>The options for a login with Kerberos. Each of them turns it on.</summary>
/// <remarks>The variables differ from those of the silo's own keytab, which can be set in the same container.</remarks>
internal static class KerberosOptions
{
    private const string KerberosVariable = "COORDINATION_CLIENT_KERBEROS";
    private const string KeytabVariable = "COORDINATION_CLIENT_KEYTAB";
    private const string PrincipalVariable = "COORDINATION_CLIENT_PRINCIPAL";
    private const string ServiceVariable = "COORDINATION_CLIENT_SERVICE_PRINCIPAL";

    private static readonly KerberosCredential s_defaults = new();

    private static readonly Option<bool> s_kerberos = new("--kerberos")
    {
        Description = $"log in with the Kerberos tickets of kinit ({KerberosVariable}=true)",
    };

    private static readonly Option<string> s_keytab =
        FileOption.Create("--keytab", $"log in with Kerberos and the keys in this file ({KeytabVariable})");

    private static readonly Option<string> s_principal = new("--principal")
    {
        Description = $"the client's Kerberos principal ({PrincipalVariable})",
        HelpName = "NAME",
    };

    private static readonly Option<string> s_service = new("--service-principal")
    {
        Description = $"that of the servers ({ServiceVariable}; default {s_defaults.ServicePrincipal})",
        HelpName = "NAME",
    };

    public static void AddTo(RootCommand root)
    {
        foreach (var option in (Option[])[s_kerberos, s_keytab, s_principal, s_service])
        {
            option.Recursive = true;
            root.Options.Add(option);
        }
    }

    /// <summary>Reads the options; null for no login with Kerberos.</summary>
    /// <exception cref="ToolException">A variable is empty or invalid.</exception>
    public static KerberosCredential? Read(ParseResult arguments)
    {
        var (keytab, principal) = (Text(s_keytab, KeytabVariable), Text(s_principal, PrincipalVariable));
        string? service = Text(s_service, ServiceVariable);
        bool isWanted = arguments.GetValue(s_kerberos) || ConnectionOptions.Flag(KerberosVariable);
        return isWanted || (keytab ?? principal ?? service) is not null
            ? new() { Keytab = keytab, Principal = principal, ServicePrincipal = service ?? s_defaults.ServicePrincipal }
            : null;

        string? Text(Option<string> option, string variable) => arguments.GetValue(option) ?? ConnectionOptions.Variable(variable);
    }
}
