using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Coordination.Grains.Subscriptions;

/// <summary>Keeps the stored subscribers of a znode equal to those of its grain, and the path in the index while it has any.
/// </summary>
/// <remarks>A path enters the index before its record is written, and leaves it after that was deleted. So no record is forgotten,
/// wherever a silo dies. Used in turns of its grain only.</remarks>
/// <param name="host">The silo.</param>
/// <param name="path">The znode.</param>
/// <param name="restore">Adds the subscribers of a record to the grain.</param>
/// <param name="encode">Returns the subscribers of the grain; empty if it has none.</param>
internal sealed partial class SubscriberRecord(SubscriptionHost host, string path, Func<byte[], Task> restore, Func<byte[]> encode)
{
    private readonly string _name = $"subscribers {path}";
    private SealedRecord? _stored;
    private Task _saving = Task.CompletedTask;
    private bool _hasChanged = true;
    private bool _isRestored;
    private bool _isClosed;
    private bool _hasWarned;

    public bool IsRead => _isRestored;

    public bool IsCurrent => _saving.IsCompleted && !_hasChanged;

    public bool IsIndexFull { get; private set; }

    public void Change() => _hasChanged = true;

    public void Close() => _isClosed = true;

    /// <summary>Completes when all earlier changes are stored, or that has failed. Callers share the writes.</summary>
    public Task SaveAsync()
    {
        // An activation on a silo that was declared dead can have removed the path.
        _hasChanged |= _stored is { Content.Length: > 0 } && !host.Index!.Contains(path);
        return _saving.IsCompleted && _hasChanged ? _saving = TrySaveAsync() : _saving;
    }

    private async Task TrySaveAsync()
    {
        try
        {
            while (_hasChanged && !_isClosed)
                await SaveOnceAsync();
            _hasWarned = false;
        }
        catch (Exception failure)
        {
            // Storage providers throw exceptions of any type. The write may have been applied, so the ETag is read again.
            (_stored, _hasChanged) = (null, true);
            // Another activation has written. This one may be on a silo that was declared dead, and must not drop its subscribers.
            _isRestored &= failure is not InconsistentStateException;
            if (!_hasWarned && !_isClosed)
                LogFailed(host.Logger, failure.Message);
            _hasWarned = true;
        }
    }

    private async Task SaveOnceAsync()
    {
        _stored ??= await host.Records!.ReadAsync(_name);
        if (!_isRestored && _stored.Content.Length > 0)
            await restore(_stored.Content);
        _isRestored = true;
        if (_isClosed)
            return;
        _hasChanged = false;
        byte[] content = encode();
        IsIndexFull = content.Length > 0 && (_stored.Content.Length == 0 || !host.Index!.Contains(path))
            && !await host.Index!.AddAsync(path);
        if (IsIndexFull)
            return;
        bool mayBeListed = _stored.Content.Length > 0 || host.Index!.Contains(path);
        if (!content.AsSpan().SequenceEqual(_stored.Content))
            _stored = await host.Records!.WriteAsync(_name, content, _stored);
        if (content.Length == 0 && mayBeListed)
            await host.Index!.RemoveAsync(path);
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Cannot store the subscribers of a znode; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);
}
