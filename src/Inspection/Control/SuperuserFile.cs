using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Coordination.Inspection.Control;

/// <summary>The file in which a running silo leaves the login of its local superuser for the tool.</summary>
/// <remarks>Its lines are the login, the network namespace, and each end point for clients. The silo keeps the file open, and its
/// lock distinguishes it from the file of a killed silo.</remarks>
/// <param name="Login">The digest login, as <c>user:password</c>.</param>
/// <param name="EndPoints">Where the silo listens for clients.</param>
internal sealed record SuperuserFile(string Login, IReadOnlyList<IPEndPoint> EndPoints)
{
    public const string Prefix = "coordination-superuser-";

    private const int MaxLength = 4096;
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    /// <summary>The folders for the file, in the order of preference.</summary>
    /// <remarks>On Linux, they do not depend on the user, so root finds them too. Unlike /tmp, /dev/shm is writable in a container
    /// with a read-only root, and systemd does not hide it from the rest of the machine. macOS deletes unread files in /tmp after
    /// three days.</remarks>
    public static IReadOnlyList<string> SharedFolders =>
        OperatingSystem.IsLinux() ? ["/dev/shm", "/tmp"]
        : Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData) is { Length: > 0 } own ? [own]
        : [Path.GetTempPath()];

    // In another namespace, the same address and port belong to another program.
    private static string Network => OperatingSystem.IsLinux() ? new FileInfo("/proc/self/ns/net").LinkTarget ?? "" : "";

    /// <summary>Lists the files of the running silos in a folder.</summary>
    public static IEnumerable<string> ListLive(string folder) => List(folder).Where(static path => !IsAbandoned(path));

    /// <summary>Reads a file; null if it is invalid, not private, of another user, or of another network namespace.</summary>
    public static SuperuserFile? TryRead(string path)
    {
        try
        {
            // Any user can put a named pipe there. Opening that only for reading would block.
            using var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, Shared);
            bool isPrivate = OperatingSystem.IsWindows() || (File.GetUnixFileMode(file.SafeFileHandle) & ~Private) == 0;
            if (!isPrivate || !file.CanSeek)
                return null;
            byte[] bytes = new byte[MaxLength];
            int length = file.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            return Parse(Encoding.UTF8.GetString(bytes, 0, length));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>Returns the file with a text; null if the text is invalid, or of another network namespace.</summary>
    public static SuperuserFile? Parse(string text)
    {
        if (text.Split('\n') is not [var login, var network, .. var lines, ""] || network != Network)
            return null;
        var endPoints = new List<IPEndPoint>();
        foreach (string line in lines)
        {
            if (!IPEndPoint.TryParse(line, out var endPoint))
                return null;
            endPoints.Add(endPoint);
        }
        return new SuperuserFile(login, endPoints);
    }

    /// <summary>Deletes the files of killed silos in a folder, and writes this one there.</summary>
    /// <returns>The open file. Closing it deletes it.</returns>
    /// <exception cref="IOException">The file cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The folder is not writable.</exception>
    public FileStream Create(string folder)
    {
        foreach (string abandoned in List(folder).Where(IsAbandoned))
            TryDelete(abandoned);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = Shared,
            Options = FileOptions.DeleteOnClose,
            BufferSize = 0,
        };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = Private;
        // Other users can write to the folder, and must not be able to take the name first.
        var file = new FileStream(Path.Combine(folder, Prefix + RandomNumberGenerator.GetHexString(16, lowercase: true)), options);
        try
        {
            file.Write(Encoding.UTF8.GetBytes($"{Login}\n{Network}\n{string.Concat(EndPoints.Select(static one => $"{one}\n"))}"));
            return file;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>Whether a connection from this machine to an address and a port reaches the silo of this file.</summary>
    public bool Names(IPAddress address, int port) =>
        EndPoints.Any(own => own.Port == port && Includes(own.Address, address)) && IsThisMachine(address);

    /// <summary>Returns the end points without the login.</summary>
    public override string ToString() => string.Join(", ", EndPoints);

    private static bool Includes(IPAddress listening, IPAddress address) => listening.Equals(address)
        || listening.Equals(IPAddress.IPv6Any)
        || (listening.Equals(IPAddress.Any) && address.AddressFamily == AddressFamily.InterNetwork);

    private static bool IsThisMachine(IPAddress address) => IPAddress.IsLoopback(address)
        || NetworkInterface.GetAllNetworkInterfaces()
            .SelectMany(static network => network.GetIPProperties().UnicastAddresses).Any(own => own.Address.Equals(address));

    // An empty file can be one that its silo has not locked yet.
    private static List<string> List(string folder)
    {
        try
        {
            var files = new DirectoryInfo(folder).EnumerateFiles($"{Prefix}*")
                .Where(static file => file is { Exists: true, Length: > 0, LinkTarget: null });
            return [.. files.Select(static file => file.FullName)];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return [];
        }
    }

    private static bool IsAbandoned(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.None).Dispose();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static void TryDelete(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // It belongs to another user. Its login is no longer valid.
        }
    }
}
