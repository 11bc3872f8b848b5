using System.Text;
using Coordination.Client;
using Coordination.Inspection;
using Coordination.Inspection.Copying;
using Coordination.Tool.Connecting;
using Coordination.Tool.Output;
using Coordination.Tool.Trees;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>A file with znodes, which is read several times.</summary>
internal sealed class ZnodeFile : IDisposable
{
    private const string StandardInput = "-";

    private readonly string _name;
    private readonly Stream _file;
    private readonly Encoding _encoding;
    private readonly int _maxRequestLength;
    private readonly ServerCheck _serverCheck = new();
    private readonly PathSet _paths = new();
    private readonly PathSet _parents = new();

    // The znodes that are not below others of the file.
    private string[] _roots = [];

    private ZnodeFile(string name, Stream file, int maxRequestLength)
    {
        _name = name == StandardInput ? "standard input" : name;
        _file = file;
        _encoding = FindEncoding(file);
        _maxRequestLength = maxRequestLength;
    }

    /// <summary>Whether the name is that of a JSON file.</summary>
    public static bool IsJson(string name) => name.EndsWith(".json", StringComparison.OrdinalIgnoreCase);

    /// <summary>Opens a file and validates all of it.</summary>
    /// <exception cref="ToolException">The file is invalid.</exception>
    public static async Task<ZnodeFile> OpenAsync(string name, CommandScope scope)
    {
        // The root of the connection string is a part of each path.
        int maxRequestLength = scope.MaxRequestLength - Encoding.UTF8.GetByteCount(ConnectionOptions.Root(scope.Arguments));
        var opened = new ZnodeFile(name, await OpenStreamAsync(name, scope.CancellationToken), maxRequestLength);
        try
        {
            opened.Validate(scope.HasRoot, scope.CancellationToken);
            return opened;
        }
        catch
        {
            opened.Dispose();
            throw;
        }
    }

    /// <summary>Validates what only the server can decide. It changes nothing.</summary>
    /// <exception cref="ToolException">The server would reject a znode.</exception>
    public async Task ValidateAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        if (await _serverCheck.FindProblemAsync(client, cancellationToken) is var (line, cause))
            throw Invalid(line, cause);
    }

    /// <summary>Finds the znodes on the server that are below those of the file, and that the file does not have.</summary>
    public async Task FindSurplusAsync(SurplusZnodes surplus, CancellationToken cancellationToken)
    {
        foreach (string root in _roots)
            await surplus.FindAsync(root, path => _paths.Contains(path) || _parents.Contains(path) || ServerPaths.Contains(path), cancellationToken);
    }

    /// <summary>Reads the znodes.</summary>
    public async IAsyncEnumerable<ZnodeContent> ReadAsync()
    {
        await Task.CompletedTask;
        foreach (var (znode, _) in Read())
            yield return znode with { HasChildren = _parents.Contains(znode.Path) };
    }

    public void Dispose() => _file.Dispose();

    private static async Task<Stream> OpenStreamAsync(string name, CancellationToken cancellationToken)
    {
        var file = name == StandardInput ? ToolHost.Current.OpenStandardInput() : LocalFiles.OpenRead(name);
        if (file.CanSeek)
            return file;
        // A pipe can be read only once.
        var copy = LocalFiles.CreateTemporaryFile();
        try
        {
            await using (file)
                await file.CopyToAsync(copy, cancellationToken);
            return copy;
        }
        catch
        {
            // This deletes the copy.
            copy.Dispose();
            throw;
        }
    }

    private void Validate(bool isServerPathAllowed, CancellationToken cancellationToken)
    {
        using var progress = new Progress("znodes validated");
        var roots = new List<string>();
        foreach (var (znode, line) in Read())
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!isServerPathAllowed && ServerPaths.Contains(znode.Path))
                throw Invalid(line, $"{znode.Path} belongs to the server");
            if (!_paths.Add(znode.Path))
                throw Invalid(line, $"{znode.Path} is there twice");
            string? parent = Paths.Parent(znode.Path);
            if (parent is null || !_paths.Contains(parent))
                roots.Add(znode.Path);
            while (parent is not null && _parents.Add(parent))
                parent = Paths.Parent(parent);
            _serverCheck.Add(znode, line);
            progress.Add();
        }
        _roots = [.. roots.Where(root => !HasAncestor(root))];
    }

    private bool HasAncestor(string path)
    {
        for (string? parent = Paths.Parent(path); parent is not null; parent = Paths.Parent(parent))
        {
            if (_paths.Contains(parent))
                return true;
        }
        return false;
    }

    private IEnumerable<(ZnodeContent Znode, int Line)> Read()
    {
        bool isJson = IsJson(_name) || (Path.GetExtension(_name).ToUpperInvariant() is not (".YAML" or ".YML") && Check(IsObject));
        using var text = OpenText();
        var parser = new ZnodeParser(isJson ? new JsonTokens(text) : new YamlTokens(text), _maxRequestLength);
        using var znodes = parser.Read().GetEnumerator();
        while (Check(znodes.MoveNext))
            yield return znodes.Current;
    }

    // Runs a step that reads the file, and adds the file's name to its errors.
    private bool Check(Func<bool> read)
    {
        try
        {
            return read();
        }
        catch (FileSyntaxException exception)
        {
            throw Invalid(exception.Line, exception.Message);
        }
        catch (DecoderFallbackException)
        {
            throw new ToolException(ExitCode.Usage, $"{_name} is not valid {_encoding.WebName.ToUpperInvariant()}");
        }
    }

    private ToolException Invalid(int line, string cause) => new(ExitCode.Usage, $"{_name}, line {line}: {cause}");

    private bool IsObject()
    {
        using var text = OpenText();
        while (text.Peek() is ' ' or '\t' or '\r' or '\n')
            text.Read();
        return text.Peek() == '{';
    }

    private StreamReader OpenText()
    {
        _file.Position = 0;
        return new StreamReader(_file, _encoding, detectEncodingFromByteOrderMarks: false, leaveOpen: true);
    }

    // The encoding that a StreamReader chooses for a byte order mark would replace invalid bytes silently.
    private static Encoding FindEncoding(Stream file)
    {
        file.Position = 0;
        using var reader = new StreamReader(file, leaveOpen: true);
        reader.Peek();
        return Encoding.GetEncoding(
            reader.CurrentEncoding.CodePage, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
    }
}
