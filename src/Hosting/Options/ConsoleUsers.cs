using Coordination.ZooKeeperFrontend.Authentication;

namespace Coordination.Hosting.Options;

/// <summary>The users in the file of a console. Each has only one password, because its digest identity depends on it.</summary>
internal sealed class ConsoleUsers
{
    private readonly SaslUsers _users = new();

    /// <param name="path">The file; null for no users.</param>
    /// <exception cref="FormatException">The text is invalid, or contains no users.</exception>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public ConsoleUsers(string? path)
    {
        if (path is null)
            return;
        string text = TextFile.Read(path, out bool isPipe);
        _users.Passwords = SaslUsersFile.Parse(text);
        Reloader = isPipe ? null : new UsersFileReloader(Path.GetFullPath(path), text, _users) { IsOfConsole = true };
    }

    /// <summary>Null if the users cannot change.</summary>
    public UsersFileReloader? Reloader { get; }

    public IEnumerable<string> Names => _users.Passwords.Select(static user => user.Key);

    public string? FindPassword(string name) => _users.Passwords[name].FirstOrDefault();
}
