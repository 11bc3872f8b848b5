using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Configuration;

namespace Coordination.Client.Hosting;

/// <summary>Provides the znodes below a path as configuration.</summary>
internal sealed class CoordinationConfigurationProvider : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan _unreportedWait = TimeSpan.FromSeconds(1);

    private readonly CoordinationConfigurationSource _source;
    private volatile SettingsLoop _loop;
    private volatile ISettingsConnection _connection;
    private int _loads;

    internal CoordinationConfigurationProvider(CoordinationConfigurationSource source)
    {
        _source = source;
        var loggers = source.Target?.Options.LoggerFactory ?? (source.Client as CoordinationClient)?.LoggerFactory;
        Log = new ConfigurationLog(source.Path, loggers);
        _loop = Start();
    }

    internal ConfigurationLog Log { get; }

    internal ISettingsConnection Connection => _connection;

    internal bool HasOwnClient => _source.Target is not null;

    /// <summary>Whether it waits for the application's client.</summary>
    internal bool NeedsClient => _source is { Target: null, Client: null };

    /// <summary>The root of the configuration.</summary>
    internal string Path => _source.Path;

    internal SettingsSnapshot Snapshot => _loop.Keys.Current;

    /// <summary>How often the configuration has loaded all its providers. Most of them do not report such a load.</summary>
    internal int Loads => Volatile.Read(ref _loads);

    public override bool TryGet(string key, out string? value)
    {
        LiveSection.Answer(this, key);
        return _loop.Keys.TryGet(key, out value);
    }

    public override void Set(string key, string? value) => _loop.Keys.Set(key, value);

    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        [.. _loop.Keys.ChildrenOf(parentPath).Concat(earlierKeys).Order(ConfigurationKeyComparer.Instance)];

    public override void Load()
    {
        Interlocked.Increment(ref _loads);
        if (NeedsClient)
            return;
        try
        {
            // Loading configuration is synchronous. The wait is limited, and blocks no thread of the client.
            Wait(_loop);
        }
        catch (AggregateException exception) when (exception.InnerException is { } inner)
        {
            throw new InvalidOperationException($"cannot read the configuration at {_source.Path}: {inner.Message}", inner);
        }
    }

    public void Dispose() => _loop.Dispose();

    /// <summary>Loads the settings again if the application has other servers, another root or another login by now.</summary>
    internal void MoveTo(ClientTarget target)
    {
        if (target.IsSameAs(_source.Target!))
            return;
        _loop.Dispose();
        _source.Target = target;
        _loop = Start();
        Load();
        Reload();
    }

    /// <summary>Begins to read with the application's client. <see cref="Load"/> then waits for the values.</summary>
    internal void Use(ICoordinationClient client)
    {
        _loop.Dispose();
        _source.Client = client;
        _loop = Start();
        // The first values can arrive before their loop is the current one.
        Reload();
    }

    [MemberNotNull(nameof(_connection))]
    private SettingsLoop Start()
    {
        _connection = Connect();
        return new SettingsLoop(_connection, _source.Path, Log, Reload);
    }

    private ISettingsConnection Connect() => NeedsClient
        ? new MissingConnection(Log)
        : _source.Target?.Open() ?? new SettingsConnection(_source.Client!, ownsClient: false);

    private void Wait(SettingsLoop loop)
    {
        var limit = _source.LoadTimeout == Timeout.InfiniteTimeSpan ? TimeSpan.MaxValue : _source.LoadTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, "loadTimeout");
        var waited = Stopwatch.StartNew();
        bool isReported = false;
        for (var rest = limit; rest > TimeSpan.Zero; rest = limit - waited.Elapsed)
        {
            bool isLoaded = loop.Loaded.Wait(rest < _unreportedWait ? rest : _unreportedWait);
            if (isLoaded)
                return;
            if (isReported || rest <= _unreportedWait || loop.Problem is not { } cause)
                continue;
            Log.Waiting(_source.LoadTimeout, cause);
            isReported = true;
        }
        if (loop.Loaded.IsCompletedSuccessfully)
            return;
        string problem = loop.Problem ?? "It has not arrived within loadTimeout";
        if (!_source.IsOptional)
        {
            // A configuration does not dispose a provider whose first load has failed.
            loop.Dispose();
            throw new InvalidOperationException(
                $"cannot read the configuration at {_source.Path} within {limit.TotalSeconds:0.###} s: {problem}. "
                + "Raise loadTimeout, or pass optional: true to start without it");
        }
        if (limit > TimeSpan.Zero)
            Log.StartedWithout(problem);
        // The application has started without the configuration, so a later failure is only logged.
        _ = loop.Loaded.ContinueWith(
            failed => Log.LoadFailed(failed.Exception!.InnerException!.Message), CancellationToken.None,
            TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
    }

    // This runs the application's callbacks, and binds its options.
    private void Reload()
    {
        try
        {
            OnReload();
        }
        catch (Exception failure)
        {
            Log.ReloadFailed(failure);
        }
    }
}
