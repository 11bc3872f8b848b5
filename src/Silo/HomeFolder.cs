namespace Coordination.Silo;

/// <summary>The home folder of the process's user.</summary>
internal static class HomeFolder
{
    private const string Variable = "HOME";

    /// <summary>Sets <c>HOME</c> if it is missing. A program must call this before it uses a certificate.</summary>
    /// <remarks>.NET looks into the user's certificate stores for each chain, and throws if neither <c>HOME</c> nor the user
    /// database names a home folder. A <c>DynamicUser</c> of systemd has neither on a machine without nss-systemd. The profile of
    /// such a user is the root folder, which need not be writable.</remarks>
    public static void EnsureKnown()
    {
        if (OperatingSystem.IsWindows() || !string.IsNullOrEmpty(Environment.GetEnvironmentVariable(Variable)))
            return;
        string profile = Environment.GetFolderPath(
            Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        Environment.SetEnvironmentVariable(Variable, profile);
    }
}
