using System.Net;
using System.Security.Cryptography;
using System.Text;
using Coordination.Engine.Security;
using Coordination.Hosting.Modes;
using Coordination.Hosting.Options;
using Coordination.Inspection.Control;
using Coordination.Protocol;

namespace Coordination.Hosting;

/// <summary>The superuser that a silo generates, so that its owner can administer it without any option.</summary>
/// <remarks>Each incarnation has its own password. Another program can take the port while the silo restarts, and must not
/// receive a password that is still valid.</remarks>
internal sealed class LocalSuperuser : IDisposable
{
    public const string Name = "local";

    private readonly SiloOptions _options;
    private readonly SiloMode _mode;
    private FileStream? _file;

    public LocalSuperuser(SiloOptions options, SiloMode mode)
    {
        (_options, _mode) = (options, mode);
        Password = mode.Setup.LocalPassword ?? RandomNumberGenerator.GetHexString(48, lowercase: true);
        Digest = DigestIdentity.FromCredentials(Encoding.UTF8.GetBytes($"{Name}:{Password}"), options.DigestAlgorithm);
    }

    public string Password { get; }

    public Identity Digest { get; }

    /// <summary>The identities of a client that has sent the login.</summary>
    public Identity[] Identities => [Digest, new(AuthenticationScheme.Super, string.Empty)];

    public bool HasFile => _file is not null;

    private bool HasConfiguredSuperuser =>
        _options.SuperDigest is not null || _options[KnownOptions.SuperUser].Count > 0 || _options.Tls?.SuperUser is not null;

    /// <summary>Writes the file with the login if the silo needs one. A failure is only reported.</summary>
    public void WriteFile()
    {
        List<IPEndPoint> endPoints = _options.HasClientPort ? [_options.ClientEndPoint] : [];
        if (_options.SecureClientEndPoint.Port != 0)
            endPoints.Add(_options.SecureClientEndPoint);
        bool isReachable = endPoints.Count > 0 || _options.HttpPort != 0;
        if (!isReachable || (HasConfiguredSuperuser && !_mode.NeedsLocalSuperuser))
            return;
        var failures = new List<string>();
        foreach (string folder in _mode.Setup.SuperuserFolders)
        {
            try
            {
                _file = new SuperuserFile($"{Name}:{Password}", endPoints).Create(folder);
                return;
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                failures.Add(e.Message);
            }
        }
        string cause = failures.Count > 0 ? string.Join("; ", failures) : "the server has no data folder";
        _mode.Setup.Report($"warning: cannot write the file of the local superuser, so set --super-digest to administer: {cause}");
    }

    /// <summary>Deletes the file.</summary>
    public void Dispose() => Interlocked.Exchange(ref _file, null)?.Dispose();
}
