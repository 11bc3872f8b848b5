using System.Diagnostics.CodeAnalysis;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Runtime.GrainDirectory;

namespace Coordination.Hosting.Clustering;

/// <summary>Orleans' cache of the addresses of grains, with only a few places for long keys.</summary>
/// <remarks>Orleans limits the number of entries, and keeps one for up to eight minutes after its last use. The key of a znode's
/// grain is its path, so long paths could fill the heap. Without an entry, a call asks the directory.</remarks>
internal sealed class DirectoryCache(IServiceProvider services) : IGrainDirectoryCache, IAsyncDisposable
{
    // Orleans allocates a cache when it starts: 18 MB for the default of a million entries.
    private const int MaxShortKeys = 10_000;
    private const int MaxLongKeys = 16;
    private const int MaxShortLength = 1 << 10;

    private readonly IGrainDirectoryCache _short = Create(services, MaxShortKeys);
    private readonly IGrainDirectoryCache _long = Create(services, MaxLongKeys);

    public IEnumerable<(GrainAddress ActivationAddress, int Version)> KeyValues => _short.KeyValues.Concat(_long.KeyValues);

    public static void Install(IServiceCollection services) => services.AddSingleton<IGrainDirectoryCache, DirectoryCache>()
        .Configure<GrainDirectoryOptions>(
            static directory => directory.CachingStrategy = GrainDirectoryOptions.CachingStrategyType.Custom);

    public void AddOrUpdate(GrainAddress value, int version) => CacheOf(value.GrainId).AddOrUpdate(value, version);

    public bool Remove(GrainId key) => CacheOf(key).Remove(key);

    public bool Remove(GrainAddress key) => CacheOf(key.GrainId).Remove(key);

    public bool LookUp(GrainId key, [NotNullWhen(true)] out GrainAddress? result, out int version) =>
        CacheOf(key).LookUp(key, out result, out version);

    public void Clear()
    {
        _short.Clear();
        _long.Clear();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cache in new[] { _short, _long }.OfType<IAsyncDisposable>())
            await cache.DisposeAsync();
    }

    private static IGrainDirectoryCache Create(IServiceProvider services, int size) =>
        GrainDirectoryCacheFactory.CreateGrainDirectoryCache(services, new GrainDirectoryOptions { CacheSize = size });

    private IGrainDirectoryCache CacheOf(GrainId grain) => grain.Key.AsSpan().Length <= MaxShortLength ? _short : _long;
}
