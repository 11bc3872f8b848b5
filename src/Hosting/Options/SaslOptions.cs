using System.Runtime.CompilerServices;
using Coordination.Client.Connecting.Gss;
using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Hosting.Options;

/// <summary>The SASL logins that the silo accepts.</summary>
/// <param name="Users">The users for DIGEST-MD5.</param>
/// <param name="Kerberos">The principal for GSSAPI; null for none.</param>
/// <param name="Jaas">The file of <c>--sasl-users-file</c>, if it is a JAAS file.</param>
internal sealed record SaslOptions(SaslUsers Users, KerberosService? Kerberos, JaasFile? Jaas)
{
    /// <summary>Updates the <see cref="Users"/>; null if they cannot change.</summary>
    public UsersFileReloader? Reloader { get; private init; }

    public bool IsEnabled => Users.Passwords.Count > 0 || Kerberos is not null;

    /// <summary>Whether the JAAS file has passwords beside a Krb5LoginModule.</summary>
    public bool IgnoresPasswords =>
        Users.Passwords.Count == 0 && Jaas?[JaasFile.Server].Any(static module => module.HasUsers) == true;

    /// <exception cref="OptionException">An option or a file is invalid.</exception>
    public static SaslOptions Read(IConfiguration values)
    {
        var (keytab, principal) = (KnownOptions.KerberosKeytab.Text(values), KnownOptions.KerberosPrincipal.Text(values));
        if (KnownOptions.SaslUsersFile.Text(values) is not { } path)
        {
            var users = (values[ZooCfgOptions.SaslUsers] ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(static line => line.Split(':', 2)).ToLookup(static pair => pair[0], static pair => pair[1]);
            return new SaslOptions(new SaslUsers(users), ReadKerberos(values, keytab, principal), null);
        }
        try
        {
            string text = TextFile.Read(path, out bool isPipe);
            var (passwords, jaas) = SaslUsersFile.ParseWithJaas(text);
            var module = jaas?[JaasFile.Server].FirstOrDefault(static module => module.IsKerberos);
            if (module is not null)
            {
                (keytab, principal) = (keytab ?? module.Keytab, principal ?? module["principal"]);
                if (string.IsNullOrEmpty(keytab) || string.IsNullOrEmpty(principal))
                    throw new FormatException($"line {module.Line}: the Krb5LoginModule needs the options keyTab and principal");
            }
            // The file of an ensemble can have only the logins between its servers.
            else if (values[ZooCfgOptions.QuorumSasl] is null)
            {
                SaslUsersFile.ExpectUsers(passwords, jaas);
            }
            var users = new SaslUsers(passwords);
            return new SaslOptions(users, ReadKerberos(values, keytab, principal), jaas)
            {
                // A file that configures Kerberos has no passwords that could change.
                Reloader = isPipe || module is not null ? null : new UsersFileReloader(Path.GetFullPath(path), text, users),
            };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or FormatException)
        {
            throw new OptionException($"cannot read {KnownOptions.SaslUsersFile} {path}: {e.Message}");
        }
    }

    private static KerberosService? ReadKerberos(IConfiguration values, string? keytab, string? principal)
    {
        if (keytab is null && principal is null)
            return null;
        if (keytab is null || principal is null)
            throw new OptionException($"{KnownOptions.KerberosKeytab} and {KnownOptions.KerberosPrincipal} must be set together");
        return Acquire(values, keytab, principal);
    }

    // A method of its own, so that a silo without Kerberos does not load the client's assembly at its start.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static KerberosService Acquire(IConfiguration values, string keytab, string principal)
    {
        var rules = ReadRules(values);
        try
        {
            var credential = GssCredential.ForAcceptor(principal, keytab);
            // A silo never asks a KDC, so its machine may have no krb5.conf.
            string realm = Krb5Library.ReadDefaultRealm() ?? principal[(principal.LastIndexOf('@') + 1)..];
            return new KerberosService(principal, keytab, credential, new PrincipalMapping(rules, realm)
            {
                RemovesHost = KnownOptions.KerberosRemoveHost.Read(values),
                RemovesRealm = KnownOptions.KerberosRemoveRealm.Read(values),
            });
        }
        catch (KerberosException e)
        {
            throw new OptionException($"cannot use the keytab {keytab} for the principal {principal}: {e.Message}");
        }
    }

    /// <exception cref="OptionException">A rule is invalid.</exception>
    public static List<AuthToLocalRule> ReadRules(IConfiguration values)
    {
        try
        {
            return AuthToLocalRule.ParseAll(KnownOptions.KerberosAuthToLocal.Text(values) ?? "DEFAULT");
        }
        catch (FormatException e)
        {
            throw new OptionException($"{KnownOptions.KerberosAuthToLocal} (security.auth_to_local): {e.Message}");
        }
    }
}
