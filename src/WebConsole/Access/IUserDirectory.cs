using System.Security.Cryptography;
using System.Text;

namespace Coordination.WebConsole.Access;

/// <summary>The users who can log in.</summary>
internal interface IUserDirectory
{
    /// <summary>Explains how to get a login.</summary>
    string Hint { get; }

    /// <summary>Returns the user; null if the name or the password is wrong.</summary>
    ValueTask<ConsoleUser?> VerifyAsync(string name, string password, CancellationToken cancellationToken);

    /// <summary>Returns a user who has logged in before, once for each valid password; nothing if the user no longer
    /// exists.</summary>
    IEnumerable<ConsoleUser> Find(string scheme, string name);

    /// <summary>Returns the user of a link, once; null if its token is not valid.</summary>
    ConsoleUser? RedeemLink(string token);

    /// <summary>Returns the user of the connection's client certificate; null if there is none.</summary>
    ConsoleUser? FindByCertificate(HttpContext http);

    /// <summary>Compares secrets in a time that reveals nothing about them.</summary>
    static bool AreEqual(string one, string other) => CryptographicOperations.FixedTimeEquals(
        SHA256.HashData(Encoding.UTF8.GetBytes(one)), SHA256.HashData(Encoding.UTF8.GetBytes(other)));
}
