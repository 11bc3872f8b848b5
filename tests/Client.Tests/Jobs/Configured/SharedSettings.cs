using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.FileProviders;
using Microsoft.Extensions.Primitives;

namespace Coordination.Client.Tests.Jobs.Configured;

/// <summary>Settings that several hosts share, either through an application's own provider or as a JSON file in memory.</summary>
internal sealed class SharedSettings : IConfigurationSource, IFileProvider
{
    private readonly Dictionary<string, string?> _values = new(StringComparer.OrdinalIgnoreCase);
    private CancellationTokenSource _changed = new();
    private volatile Dictionary<string, string?> _published = new(StringComparer.OrdinalIgnoreCase);
    private volatile string? _json = "{}";
    private int _lists;

    public enum Health { Intact, Missing, Damaged }

    public Health State { get; private set; }

    /// <summary>Whether its providers throw instead of listing their keys.</summary>
    public bool Throws { get; set; }

    /// <summary>How often its providers have searched all their keys.</summary>
    public int Lists => Volatile.Read(ref _lists);

    public IEnumerable<string> Keys => _values.Keys;

    /// <summary>Sets each <c>KEY=VALUE</c> with that spelling, and deletes each other key.</summary>
    public void Set(params string[] pairs)
    {
        foreach (string[] pair in pairs.Select(static pair => pair.Split('=', 2)))
        {
            _values.Remove(pair[0]);
            if (pair is [var key, var value])
                _values[key] = value;
        }
        Become(State);
    }

    public void Become(Health state)
    {
        State = state;
        _published = new(state == Health.Intact ? _values : [], StringComparer.OrdinalIgnoreCase);
        _json = state switch { Health.Intact => JsonSerializer.Serialize(_values), Health.Missing => null, _ => "{" };
        try
        {
            Interlocked.Exchange(ref _changed, new CancellationTokenSource()).Cancel();
        }
        catch (AggregateException) when (state == Health.Damaged)
        {
            // The watcher of a real file ignores this error, too.
        }
    }

    public void AddAsFile(IConfigurationBuilder builder) => builder.AddJsonFile(file =>
    {
        (file.FileProvider, file.Path) = (this, "settings.json");
        (file.Optional, file.ReloadOnChange, file.ReloadDelay) = (true, true, 0);
    });

    public IConfigurationProvider Build(IConfigurationBuilder builder) => new Provider(this);

    public IFileInfo GetFileInfo(string subpath) => _json is { } json ? new JsonFile(subpath, json) : new NotFoundFileInfo(subpath);

    public IDirectoryContents GetDirectoryContents(string subpath) => NotFoundDirectoryContents.Singleton;

    public IChangeToken Watch(string filter) => new CancellationChangeToken(_changed.Token);

    private sealed class Provider : ConfigurationProvider
    {
        private readonly SharedSettings _source;

        public Provider(SharedSettings source)
        {
            _source = source;
            ChangeToken.OnChange(() => source.Watch(""), Load);
        }

        public override void Load()
        {
            Data = new Dictionary<string, string?>(_source._published, StringComparer.OrdinalIgnoreCase);
            OnReload();
        }

        public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath)
        {
            Interlocked.Increment(ref _source._lists);
            return _source.Throws ? throw new IOException("the database is down") : base.GetChildKeys(earlierKeys, parentPath);
        }
    }

    private sealed record JsonFile(string Name, string Text) : IFileInfo
    {
        public bool Exists => true;

        public long Length => Encoding.UTF8.GetByteCount(Text);

        public string? PhysicalPath => null;

        public DateTimeOffset LastModified => default;

        public bool IsDirectory => false;

        public Stream CreateReadStream() => new MemoryStream(Encoding.UTF8.GetBytes(Text));
    }
}
