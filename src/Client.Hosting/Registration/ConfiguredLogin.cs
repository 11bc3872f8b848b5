using Coordination.Client.Connecting;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Reads the keys <c>Sasl:User</c> and <c>Sasl:Password</c> for each login. Later sections override earlier
/// ones.</summary>
internal sealed class ConfiguredLogin(SaslCredential first, IConfigurationSection[] sections) : ISaslSource
{
    private readonly List<LiveSection> _firstLiveSections = [.. sections.SelectMany(LiveSection.Of)];
    private volatile SaslCredential _last = first;

    public SaslCredential Read()
    {
        // Live configuration can provide the servers and the login of the application. Its own session stays on its first servers.
        if (sections.SelectMany(LiveSection.Of).Except(_firstLiveSections).Any(HasServersAndLogin))
            return _last;
        // A file of the configuration has no keys while it is missing or half written.
        if (Find(nameof(SaslCredential.User)) is { } user && Find(nameof(SaslCredential.Password)) is { } password)
            _last = new SaslCredential(user, password);
        return _last;
    }

    public void Rejected()
    {
    }

    private static bool HasServersAndLogin(LiveSection live) =>
        live.Provider.TryGet($"ConnectionStrings:{ClientRegistration.DefaultName}", out _)
        && live.Provider.GetChildKeys([], live.Prefix + nameof(CoordinationClientOptions.Sasl)).Any();

    private string? Find(string key) =>
        sections.Select(section => section[$"{nameof(CoordinationClientOptions.Sasl)}:{key}"]).OfType<string>().LastOrDefault();
}

/// <summary>A login that the application's callback sets. The callback can be slow or have other effects, so it runs again only
/// after a rejection.</summary>
internal sealed class CallbackLogin(SaslCredential first, Func<SaslCredential?> read) : ISaslSource
{
    private volatile SaslCredential _last = first;
    private bool _isRejected;

    public SaslCredential Read()
    {
        // Cleared first: if the callback fails, the next attempt offers the last password to another silo.
        bool isRejected = Interlocked.Exchange(ref _isRejected, false);
        if (isRejected && read() is { } present)
            _last = present;
        return _last;
    }

    public void Rejected() => Volatile.Write(ref _isRejected, true);
}
