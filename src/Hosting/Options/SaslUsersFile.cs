using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Hosting.Options;

/// <summary>Parses the SASL users: a <see cref="JaasFile"/>, or lines <c>user:password</c>. Empty lines and lines that begin with
/// <c>#</c> are ignored.</summary>
internal static class SaslUsersFile
{
    /// <summary>Parses the users of a console at its start.</summary>
    /// <exception cref="FormatException">The text is invalid, or contains no users.</exception>
    public static ILookup<string, string> Parse(string text)
    {
        var (passwords, jaas) = Parse(text, allowsSecondPassword: false);
        ExpectUsers(passwords, jaas);
        return passwords;
    }

    /// <returns>The passwords by user, and the JAAS file if the text is one.</returns>
    /// <exception cref="FormatException">The text is invalid.</exception>
    public static (ILookup<string, string> Passwords, JaasFile? Jaas) ParseWithJaas(string text) =>
        Parse(text, allowsSecondPassword: true);

    /// <exception cref="FormatException">There are no users.</exception>
    public static void ExpectUsers(ILookup<string, string> passwords, JaasFile? jaas)
    {
        if (jaas?.HasSection(JaasFile.Server) == false)
            throw new FormatException($"the section {JaasFile.Server} is missing");
        if (jaas?[JaasFile.Server].Any(static module => module.IsKerberos) == true)
            throw new FormatException("passwords beside a Krb5LoginModule are ignored, so the file contains no users");
        if (passwords.Count == 0)
            throw new FormatException("the file contains no users");
    }

    /// <inheritdoc cref="ParseWithJaas"/>
    public static (ILookup<string, string> Passwords, JaasFile? Jaas) Parse(string text, bool allowsSecondPassword)
    {
        text = text.ReplaceLineEndings("\n");
        var jaas = JaasFile.IsJaas(text) ? JaasFile.Parse(text) : null;
        var entries = jaas is null ? ReadLines(text, allowsSecondPassword) : ReadModules(jaas[JaasFile.Server]);
        return (entries.ToLookup(static entry => entry.User, static entry => entry.Password), jaas);
    }

    private static IEnumerable<(string User, string Password)> ReadModules(IReadOnlyList<JaasModule> modules)
    {
        // With Kerberos, ZooKeeper ignores the passwords. One that was left over must not grant access.
        if (modules.Any(static module => module.IsKerberos))
            return [];
        // As in ZooKeeper, modules of any name have users, and the last entry of a user counts.
        var passwords = new Dictionary<string, string>();
        foreach (var (user, password) in modules.SelectMany(static module => module.Users))
            passwords[user] = password;
        return passwords.Select(static entry => (entry.Key, entry.Value));
    }

    private static IEnumerable<(string User, string Password)> ReadLines(string text, bool allowsSecondPassword)
    {
        var passwords = new Dictionary<string, List<string>>();
        string[] lines = text.Split('\n');
        for (int i = 0; i < lines.Length; i++)
        {
            string line = lines[i];
            if (string.IsNullOrWhiteSpace(line) || line.StartsWith('#'))
                continue;
            int colon = line.IndexOf(':');
            if (colon < 1)
                throw new FormatException($"line {i + 1}: expected user:password");
            if (line.Contains(TextFile.Undecodable))
                throw new FormatException($"line {i + 1} has {TextFile.SaveAsUtf8}");
            string user = line[..colon];
            string password = line[(colon + 1)..];
            // A space at the end is invisible but would be part of the password.
            if (user != user.Trim() || password != password.Trim())
            {
                throw new FormatException(
                    $"line {i + 1}: the user or the password begins or ends with a space: remove the space, or quote the "
                    + "password in a JAAS file");
            }
            if (passwords.TryAdd(user, [password]))
                continue;
            if (!allowsSecondPassword)
                throw new FormatException($"line {i + 1}: duplicate user {user}");
            var own = passwords[user];
            // A script that adds the new password can run twice.
            if (own.Contains(password))
                continue;
            own.Add(password);
            // The errors name no user, because a line with another separator has a part of its password in that place.
            if (own.Count > SaslUsers.MaxPasswords)
                throw new FormatException($"line {i + 1}: this user has more than two passwords: remove the oldest one");
            // A script whose variable is not set would otherwise open the account to every client.
            if (own.Contains(""))
                throw new FormatException($"line {i + 1}: one of the two passwords of this user is empty");
        }
        return passwords.SelectMany(static user => user.Value.Select(password => (user.Key, password)));
    }
}
