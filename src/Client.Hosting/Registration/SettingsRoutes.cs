namespace Coordination.Client.Hosting;

/// <summary>How live configuration connects.</summary>
internal enum SettingsRoute
{
    /// <summary>It keeps its connection.</summary>
    Unchanged,

    /// <summary>It opens a connection with the transport, the root and the login of the <see cref="ClientRegistration"/>.</summary>
    Registration,

    /// <summary>The same, but with the configured string even if the application's callback replaces that.</summary>
    RegistrationWithConfiguredString,

    /// <summary>It connects to the connection string <c>Coordination</c> over TCP, with the options of the configuration.</summary>
    DefaultString,

    /// <summary>It uses the application's client without a key, from the start of the host.</summary>
    ApplicationClient,
}

/// <summary>The connection that live configuration has when its route is chosen.</summary>
internal enum SettingsState
{
    /// <summary>None, because it is being added.</summary>
    New,

    /// <summary>It has a client of its own.</summary>
    OwnClient,

    /// <summary>It has a client of its own, and its znodes contain the connection string <c>Coordination</c>.</summary>
    NamesServers,

    /// <summary>It was given a client, or uses that of the application.</summary>
    SharedClient,
}

/// <summary>What the route depends on in a call of <c>AddCoordinationClient</c> or <c>AddCoordinationOrleansClient</c>.</summary>
/// <param name="IsTcp">Whether it is the former call.</param>
/// <param name="HasDefaultName">Whether it names the connection string <c>Coordination</c>.</param>
/// <param name="HasString">Whether its connection string exists by now.</param>
internal sealed record RegistrationFacts(bool IsTcp, bool HasDefaultName, bool HasString);

/// <summary>The rules that choose the connection of live configuration.</summary>
/// <remarks>If no host with a client starts within 10 seconds, a configuration that waits for the application's client writes a
/// warning to standard error, and stays empty until such a host starts.</remarks>
internal static class SettingsRoutes
{
    /// <summary>It is pure. It is applied when the configuration is added, when the registration is, and when the host starts.
    /// </summary>
    /// <param name="state">The present connection.</param>
    /// <param name="registration">Null if the application has made neither call so far.</param>
    /// <param name="hasDefaultString">Whether the connection string <c>Coordination</c> exists.</param>
    internal static SettingsRoute Choose(SettingsState state, RegistrationFacts? registration, bool hasDefaultString) =>
        (state, registration, hasDefaultString) switch
        {
            (SettingsState.SharedClient or SettingsState.NamesServers, _, _) => SettingsRoute.Unchanged,
            (SettingsState.OwnClient, null, _) => SettingsRoute.Unchanged,
            // This string can name another cluster than the application's, so it does not get the options of the registration.
            (_, null or { HasDefaultName: false }, true) => SettingsRoute.DefaultString,
            (SettingsState.New, null or { HasString: false }, _) => SettingsRoute.ApplicationClient,
            // The paths of the settings are relative to the root in this string.
            (_, { IsTcp: true, HasDefaultName: true }, _) => SettingsRoute.RegistrationWithConfiguredString,
            _ => SettingsRoute.Registration,
        };
}
