using System.Text;
using Orleans.Storage;

namespace Coordination.Grains.Subscriptions;

/// <summary>The stored index of the paths that have subscribers, and this silo's copy of it. Thread-safe.</summary>
/// <remarks>Each silo writes the parts itself, on the condition of their ETags. A grain for that could be on a frozen silo.
/// </remarks>
internal sealed class SubscribedPaths
{
    public const int PartCount = 64;

    private readonly SealedRecords _records;
    private readonly Part[] _parts;

    public SubscribedPaths(SealedRecords records, TimeProvider time)
    {
        _records = records;
        _parts = [.. Enumerable.Range(0, PartCount).Select(number => new Part(records, $"index {number}", time))];
    }

    /// <summary>Whether the copy has a path. It is as old as the last read or change of its part.</summary>
    public bool Contains(string path) =>
        Array.Exists(_parts, static part => part.Paths.Count > 0) && PartOf(path).Paths.Contains(path);

    /// <returns>False if the index has no room.</returns>
    public Task<bool> AddAsync(string path) => PartOf(path).ChangeAsync(path, isAdded: true);

    public Task RemoveAsync(string path) => PartOf(path).ChangeAsync(path, isAdded: false);

    /// <summary>Reads the latest paths of a part.</summary>
    public async Task<IReadOnlyCollection<string>> ReadAsync(int part)
    {
        await _parts[part].ChangeAsync(null, isAdded: false);
        return _parts[part].Paths;
    }

    private Part PartOf(string path) => _parts[_records.HashOf(path)[0] % PartCount];

    // A valid path has no line break. Changes that arrive during a write share the next one.
    private sealed class Part(SealedRecords records, string name, TimeProvider time)
    {
        private const int MaxConflicts = 10;
        private const int MaxUsualLength = 1024;

        private readonly Lock _lock = new();
        private List<Change> _pending = [];
        private volatile HashSet<string> _paths = [];
        private bool _isWriting;

        /// <summary>A set that never changes.</summary>
        public HashSet<string> Paths => _paths;

        public Task<bool> ChangeAsync(string? path, bool isAdded)
        {
            var change = new Change(path, isAdded);
            lock (_lock)
            {
                _pending.Add(change);
                if (!_isWriting)
                    _ = Task.Run(WriteAllAsync);
                _isWriting = true;
            }
            return change.Done.Task;
        }

        private async Task WriteAllAsync()
        {
            while (TakePending() is [_, ..] changes)
            {
                try
                {
                    for (int conflicts = 0; !await TryWriteAsync(changes, conflicts); conflicts++)
                        await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(2 << conflicts)), time);
                    changes.ForEach(change => change.Done.SetResult(!change.IsAdded || _paths.Contains(change.Path!)));
                }
                catch (Exception failure)
                {
                    changes.ForEach(change => change.Done.SetException(failure));
                }
            }
        }

        private List<Change> TakePending()
        {
            lock (_lock)
            {
                (var changes, _pending) = (_pending, []);
                _isWriting = changes.Count > 0;
                return changes;
            }
        }

        private async Task<bool> TryWriteAsync(List<Change> changes, int conflicts)
        {
            var stored = await records.ReadAsync(name);
            HashSet<string> paths = [.. Encoding.UTF8.GetString(stored.Content).Split('\n', StringSplitOptions.RemoveEmptyEntries)];
            (int length, bool hasChanged) = (stored.Content.Length, false);
            foreach (var (path, isAdded) in changes.Where(static change => change.Path is not null))
            {
                int added = (Encoding.UTF8.GetByteCount(path!) + 1) * (isAdded ? 1 : -1);
                // A single long path could otherwise fill a part for all clients.
                int room = added > MaxUsualLength ? SealedRecords.MaxLength / 2 : SealedRecords.MaxLength;
                if (isAdded ? length + added <= room && paths.Add(path!) : paths.Remove(path!))
                    (length, hasChanged) = (length + added, true);
            }
            try
            {
                if (hasChanged)
                    await records.WriteAsync(name, Encoding.UTF8.GetBytes(string.Join('\n', paths)), stored);
                _paths = paths;
                return true;
            }
            catch (InconsistentStateException) when (conflicts < MaxConflicts)
            {
                return false;
            }
        }
    }

    private sealed record Change(string? Path, bool IsAdded)
    {
        public TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
