using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Npgsql;

namespace Coordination.Storage.Postgres;

/// <summary>Checks the database's server as libpq does, where Npgsql would accept more.</summary>
internal static class PostgresTls
{
    /// <summary>In place of the file with the root certificates: the authorities of the system.</summary>
    public const string SystemRoots = "system";

    private static readonly ConditionalWeakTable<NpgsqlDataSource, ServerCheck> _checks = [];

    /// <summary>Builds a source whose connections check their server.</summary>
    /// <param name="builder">The builder.</param>
    /// <param name="initialize">Sets up a new connection, and receives whether it must block; null for no setup.</param>
    public static NpgsqlDataSource Build(NpgsqlDataSourceBuilder builder, Func<NpgsqlConnection, bool, Task>? initialize)
    {
        var check = Configure(builder);
        builder.UsePhysicalConnectionInitializer(
            connection => InitializeAsync(connection, blocks: true).GetAwaiter().GetResult(),
            connection => InitializeAsync(connection, blocks: false));
        var source = builder.Build();
        if (check is not null)
            _checks.Add(source, check);
        return source;

        // With sslmode=prefer, Npgsql connects again without TLS after a failed handshake. An expired certificate would then
        // silently send all data in the clear.
        Task InitializeAsync(NpgsqlConnection connection, bool blocks) =>
            check?.Rejection is { } rejection ? throw rejection : initialize?.Invoke(connection, blocks) ?? Task.CompletedTask;
    }

    /// <summary>Returns why a source has rejected its server's last certificate; null if it has not. The error of a later attempt
    /// without TLS would hide that cause.</summary>
    public static NpgsqlException? FindRejection(NpgsqlDataSource source) =>
        _checks.TryGetValue(source, out var check) ? check.Rejection : null;

    private static ServerCheck? Configure(NpgsqlDataSourceBuilder builder)
    {
        var settings = builder.ConnectionStringBuilder;
        // Npgsql binds the channel only if the server asks for SCRAM, so an impostor would simply ask for something else.
        if (settings.ChannelBinding == ChannelBinding.Require)
        {
            settings.RequireAuth = "ScramSHA256";
            // An attempt without TLS cannot succeed, and its error would hide the cause.
            if (settings.SslMode is SslMode.Allow or SslMode.Prefer)
                settings.SslMode = SslMode.Require;
        }
        // Npgsql ignores the root certificates in the modes below VerifyCA, and names no cause when it rejects a server.
        if (settings.RootCertificate is not { } roots)
            return null;
        var check = new ServerCheck(roots, settings.SslMode == SslMode.VerifyFull, settings.CheckCertificateRevocation);
        // Npgsql allows a callback only with these settings.
        settings.RootCertificate = null;
        if (settings.SslMode is SslMode.VerifyCA or SslMode.VerifyFull)
            settings.SslMode = SslMode.Require;
        builder.UseSslClientAuthenticationOptionsCallback(options => options.RemoteCertificateValidationCallback =
            (_, certificate, chain, errors) => check.Accepts(options.TargetHost, certificate, chain, errors));
        if (settings.SslMode is SslMode.Prefer or SslMode.Allow)
            WithholdPassword(builder, check);
        return check;
    }

    // The attempt without TLS logs in before its initializer runs, and an impostor would ask for the plain password.
    private static void WithholdPassword(NpgsqlDataSourceBuilder builder, ServerCheck check)
    {
        var settings = builder.ConnectionStringBuilder;
        // Npgsql allows no provider beside this setting.
        if (settings.Passfile is not null)
        {
            settings.SslMode = SslMode.Require;
            return;
        }
        string? password = settings.Password;
        settings.Password = null;
        builder.UsePasswordProvider(_ => Provide(), (_, _) => ValueTask.FromResult(Provide()));

        // For null, Npgsql continues with PGPASSWORD and the default file.
        string Provide() => check.Rejection is { } rejection ? throw rejection : password!;
    }

    private sealed record ServerCheck(string Roots, bool ChecksName, bool ChecksRevocation)
    {
        private volatile string? _problem;

        public NpgsqlException? Rejection => _problem is { } problem ? new NpgsqlException(problem) : null;

        public bool Accepts(string? host, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            string? problem;
            try
            {
                problem = FindProblem(certificate, chain, errors);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CryptographicException)
            {
                problem = $"cannot be checked with {Roots}: {failure.Message}";
            }
            _problem = problem is null ? null : $"the certificate of {host} {problem}";
            return problem is null;
        }

        private string? FindProblem(X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
        {
            if (certificate is not X509Certificate2 presented || chain is null)
                return "is missing";
            if (ChecksName && errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch))
                return "is for another host";
            chain.ChainPolicy.RevocationMode = ChecksRevocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck;
            if (Roots != SystemRoots)
            {
                // The file is read for each connection, so that a new authority needs no restart.
                var trusted = ReadRoots();
                chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
                chain.ChainPolicy.CustomTrustStore.AddRange(trusted);
                chain.ChainPolicy.ExtraStore.AddRange(trusted);
            }
            if (chain.Build(presented))
                return null;
            string causes = string.Join(", ", chain.ChainStatus.Select(static status => status.Status));
            return $"is not valid for the root certificates of {(Roots == SystemRoots ? "the system" : Roots)}: {causes}";
        }

        // Npgsql's own format also allows PKCS #12.
        private X509Certificate2Collection ReadRoots()
        {
            X509Certificate2Collection roots = [];
            roots.ImportFromPemFile(Roots);
            return roots.Count > 0 ? roots : X509CertificateLoader.LoadPkcs12CollectionFromFile(Roots, password: null);
        }
    }
}
