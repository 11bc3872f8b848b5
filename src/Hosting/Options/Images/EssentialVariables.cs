using Coordination.Migration.Files;

namespace Coordination.Hosting.Options.Images;

/// <summary>A variable without which a service would be another one, and the option that takes its place.</summary>
internal sealed record EssentialVariable(string Variable, string Meaning, Option Option);

/// <summary>Finds the variables of ZooKeeper's images that mean several servers, logins or TLS.</summary>
internal static class EssentialVariables
{
    /// <param name="container">The variables.</param>
    /// <param name="file">The zoo.cfg that applies; null if there is none.</param>
    /// <param name="values">The options from all sources.</param>
    public static IEnumerable<EssentialVariable> FindUnreplaced(Container container, ZooCfg? file, IConfiguration values)
    {
        return container.Images.SelectMany(Find).Distinct();

        IEnumerable<EssentialVariable> Find(ImageSettings image)
        {
            var settings = image.Lines.Concat(image.Flags).Where(static setting => setting.Source is not null).ToList();
            var servers = settings.FindAll(static setting => setting.Name.StartsWith("server.", StringComparison.Ordinal));
            if (servers.Count > 1 && !KnownOptions.IsCluster(values) && file is not { ServerCount: > 1 })
                yield return new(servers[0].Source!, "several servers", KnownOptions.Ensemble);
            if (image.Users is { } users && !HasUsers())
                yield return new(users.Source!, "logins", KnownOptions.SaslUsersFile);
            foreach (var setting in settings)
            {
                if (FindNeed(setting) is var (meaning, option))
                    yield return new(setting.Source!, meaning, option);
            }
        }

        (string, Option)? FindNeed(ImageSetting setting) => (setting.Name, setting.Value.ToLowerInvariant()) switch
        {
            (JvmFlags.JaasFile, not "") when !HasUsers() => ("logins", KnownOptions.SaslUsersFile),
            ("DigestAuthenticationProvider.superDigest", not "") when !IsSet(KnownOptions.SuperDigest) =>
                ("the login of a superuser", KnownOptions.SuperDigest),
            ("sessionRequireClientSASLAuth", "true") when !DecidesOnLogins() =>
                ("required logins", KnownOptions.SessionRequireClientSaslAuth),
            ("enforce.auth.enabled", "true") when !DecidesOnLogins() => ("required logins", KnownOptions.EnforceAuthEnabled),
            ("secureClientPort", not ("" or "0")) when !DecidesOnTls() => ("TLS", KnownOptions.SecureClientPort),
            ("client.portUnification", "true") when !DecidesOnTls() => ("TLS", KnownOptions.ClientPortUnification),
            // If the file has the line, ProtectiveSettings decides.
            ("sslQuorum" or "quorum.auth.enableSasl", "true")
                when file?[setting.Name] is null && !IsSet(KnownOptions.SiloTls) && !IsSet(KnownOptions.EnsembleSecretFile) =>
                ("authentication between the servers", KnownOptions.SiloTls),
            _ => null,
        };

        bool IsSet(Option option) => option.Text(values) is not null;

        bool HasUsers() => IsSet(KnownOptions.SaslUsersFile) || IsSet(KnownOptions.KerberosKeytab) || file?.SaslUsers is not null;

        bool DecidesOnLogins() => IsSet(KnownOptions.SessionRequireClientSaslAuth) || IsSet(KnownOptions.EnforceAuthEnabled);

        bool DecidesOnTls() => IsSet(KnownOptions.SecureClientPort) || IsSet(KnownOptions.ClientPortUnification);
    }
}
