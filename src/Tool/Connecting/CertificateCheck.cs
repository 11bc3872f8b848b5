using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Coordination.Client;
using Coordination.Client.Connecting;

namespace Coordination.Tool.Connecting;

/// <summary>Reports a certificate that is not trusted at once. The client alone would try again until the timeout.</summary>
internal sealed class CertificateCheck
{
    private readonly TaskCompletionSource _rejected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _servers;
    // For each name, the number of its servers after the first.
    private readonly ConcurrentDictionary<string, int> _furtherServers = new();
    private int _rejections;
    private volatile string? _problem;

    private CertificateCheck(int servers) => _servers = servers;

    /// <summary>Connects by TLS.</summary>
    /// <param name="options">The options of the client.</param>
    /// <param name="servers">The number of entries in the connection string. Each server may have another certificate.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <exception cref="ToolException">A certificate was rejected, and no server was connected.</exception>
    public static async Task<CoordinationClient> ConnectAsync(
        CoordinationClientOptions options, int servers, CancellationToken cancellationToken)
    {
        var check = new CertificateCheck(servers);
        var isTrusted = options.Tls!.RemoteCertificateValidationCallback;
        var tls = TcpDialer.WithTarget(options.Tls, host: null);
        tls.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
            isTrusted?.Invoke(sender, certificate, chain, errors) is true || check.Check(sender, certificate, chain, errors);
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var connecting = CoordinationClient.ConnectAsync(
            options with { Tls = tls, Resolver = host => check.Count(host, options.Resolver(host)) }, ending.Token);
        if (await Task.WhenAny(connecting, check._rejected.Task) != connecting)
            await ending.CancelAsync();
        try
        {
            return await connecting;
        }
        catch (Exception exception) when (
            check._problem is not null && exception is OperationCanceledException or ConnectionLossException
            && !cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.NoConnection, check._problem!);
        }
    }

    private IPAddress[] Count(string host, IPAddress[] addresses)
    {
        _furtherServers[host] = Math.Max(0, NameLookup.Divide(new ServerAddress(host, 0), addresses).Length - 1);
        return addresses;
    }

    private bool Check(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        if (errors == SslPolicyErrors.None)
            return true;
        string server = ((SslStream)sender).TargetHostName;
        _problem = certificate is null ? $"{server} has no certificate"
            : errors.HasFlag(SslPolicyErrors.RemoteCertificateNameMismatch)
                ? $"the certificate of {server} is for another name: {certificate.Subject}"
                : $"the certificate of {server} is not trusted: {Describe(chain)} (--tls-ca names a file with its authority)";
        if (Interlocked.Increment(ref _rejections) >= _servers + _furtherServers.Values.Sum())
            _rejected.TrySetResult();
        return false;
    }

    private static string Describe(X509Chain? chain) =>
        string.Join(", ", (chain?.ChainStatus ?? []).Select(static status => status.StatusInformation.Trim().TrimEnd('.')).Distinct());
}
