namespace Coordination.Testing;

/// <summary>A fixture whose start can throw a <see cref="SkipException"/>.</summary>
/// <remarks>xunit fails all tests of a fixture whose start throws. So the exception is kept for the tests that use it.</remarks>
public abstract class SkippableFixture : IAsyncLifetime
{
    private SkipException? _skip;

    public async ValueTask InitializeAsync()
    {
        try
        {
            await StartAsync();
        }
        catch (SkipException skip)
        {
            _skip = skip;
        }
    }

    /// <summary>xunit also calls it after a start that has failed.</summary>
    public abstract ValueTask DisposeAsync();

    protected abstract Task StartAsync();

    /// <summary>Returns something that the start has created, or skips the calling test.</summary>
    protected T Started<T>(T? part)
        where T : class => _skip is null ? part ?? throw new InvalidOperationException("the fixture has not started") : throw _skip;
}
