namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The users of DIGEST-MD5. Their passwords can be replaced while the silo runs, so each login asks for them
/// again.</summary>
internal sealed class SaslUsers(ILookup<string, string> passwords)
{
    /// <summary>The old and the new password of a user, while applications change from one to the other.</summary>
    public const int MaxPasswords = 2;

    private readonly Dictionary<(string User, string Password), CancellationTokenSource> _removals = [];
    private volatile ILookup<string, string> _passwords = passwords;

    /// <summary>Creates an empty set of users.</summary>
    public SaslUsers()
        : this(Array.Empty<string>().ToLookup(static user => user))
    {
    }

    /// <summary>The passwords by user.</summary>
    public ILookup<string, string> Passwords
    {
        get => _passwords;
        set
        {
            var removed = new List<CancellationTokenSource>();
            lock (_removals)
            {
                _passwords = value;
                foreach (var (login, removal) in _removals)
                {
                    if (value[login.User].Contains(login.Password))
                        continue;
                    _removals.Remove(login);
                    removed.Add(removal);
                }
            }
            // The callbacks take the locks of connections.
            removed.ForEach(static removal => removal.Cancel());
        }
    }

    /// <summary>Returns a token that is cancelled when a password is removed, or at once if that has happened.</summary>
    public CancellationToken RemovalOf(string user, string password)
    {
        lock (_removals)
        {
            if (!_passwords[user].Contains(password))
                return new CancellationToken(canceled: true);
            if (!_removals.TryGetValue((user, password), out var removal))
                removal = _removals[(user, password)] = new CancellationTokenSource();
            return removal.Token;
        }
    }
}
