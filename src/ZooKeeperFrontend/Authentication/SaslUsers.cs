namespace Coordination.ZooKeeperFrontend.Authentication;

/// <summary>The users of DIGEST-MD5. Their passwords can be replaced while the silo runs, so each login asks for them
/// again.</summary>
internal sealed class SaslUsers(ILookup<string, string> passwords)
{
    /// <summary>The old and the new password of a user, while applications change from one to the other.</summary>
    public const int MaxPasswords = 2;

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
        set => _passwords = value;
    }
}
