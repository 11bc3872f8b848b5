using System.Text.Json;
using Coordination.Client.Recipes;

namespace Coordination.Client.Hosting;

/// <summary>Finds the jobs below a parent by their names, ignoring case, and records their sections.</summary>
internal sealed class StoredJobs(RecurringJobService service, string parent)
{
    private readonly SemaphoreSlim _listing = new(1);
    private readonly ILookup<string, string> _registered = service.RegisteredPaths
        .Where(path => path[..path.LastIndexOf('/')] == parent).Select(path => path[(parent.Length + 1)..])
        .Order(StringComparer.Ordinal).ToLookup(static name => name, StringComparer.OrdinalIgnoreCase);

    private ILookup<string, string>? _names;
    private long _begunLists;
    private long _lastList;

    private ICoordinationClient Client => service.Client;

    /// <summary>The spellings of a name that jobs in the application's code have.</summary>
    internal List<string> Registered(string name) => [.. _registered[name]];

    internal string PathOf(string name) => $"{parent}/{name}";

    internal string OwnerPathOf(string name) => $"{parent}/{name}/{JobZnodes.OwnerName}";

    /// <summary>Lists the children of the parent. Concurrent calls share a request that has begun after all of them.</summary>
    internal async Task<ILookup<string, string>> ListAsync(CancellationToken cancellationToken)
    {
        long earlier = Interlocked.Read(ref _begunLists);
        await _listing.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (_lastList <= earlier)
            {
                long number = Interlocked.Increment(ref _begunLists);
                var names = await ReadNamesAsync(cancellationToken).ConfigureAwait(false);
                _names = names.ToLookup(static name => name, StringComparer.OrdinalIgnoreCase);
                _lastList = number;
            }
            return _names!;
        }
        finally
        {
            _listing.Release();
        }
    }

    /// <summary>Reads a child, which need not exist.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="watcher">Notified when its section changes; null for no watch.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async Task<StoredJob> ReadAsync(string name, Action<WatchEvent>? watcher, CancellationToken cancellationToken)
    {
        try
        {
            string path = OwnerPathOf(name);
            bool mayHaveOwner = watcher is null
                || await Client.ExistsAsync(path, watcher, cancellationToken).ConfigureAwait(false) is not null;
            var record = mayHaveOwner ? await OptionalRead.DataAsync(Client, path, cancellationToken).ConfigureAwait(false) : null;
            var job = await OptionalRead.DataAsync(Client, PathOf(name), cancellationToken).ConfigureAwait(false);
            var state = JobState.TryParse(job.GetValueOrDefault().Data.Span);
            var owner = SchedulingJson.TryParse(record.GetValueOrDefault().Data.Span, SchedulingJson.Default.JobOwner);
            return new StoredJob(name, state?.Schedule, state?.IsRemoved == true, owner?.Section, record?.Stat.Czxid ?? 0)
            {
                IsForeign = (state is null && job is { Data.IsEmpty: false }) || (owner is null && record is not null),
                State = state,
            };
        }
        catch (AccessDeniedException)
        {
            return new StoredJob(name, null, false, null, 0) { IsForeign = true };
        }
    }

    /// <summary>Records the section of a job, and creates the job's znode if it is missing.</summary>
    /// <returns>False if that is not possible. The job can run without it.</returns>
    internal async Task<bool> TryRecordAsync(StoredJob job, string section, CancellationToken cancellationToken)
    {
        string path = PathOf(job.Name);
        try
        {
            await RecipeCreate.EnsurePathAsync(Client, path, CreateOptions.Persistent, cancellationToken).ConfigureAwait(false);
            var readOnly = await DerivedAcl.ForInstanceAsync(Client, path, cancellationToken).ConfigureAwait(false);
            var transaction = Client.BeginTransaction();
            if (job.Section is not null)
                transaction.Delete(OwnerPathOf(job.Name));
            byte[] data = JsonSerializer.SerializeToUtf8Bytes(new JobOwner(section), SchedulingJson.Default.JobOwner);
            await transaction.Create(OwnerPathOf(job.Name), data, readOnly).CommitAsync(cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationException exception) when (!Retry.IsTransient(exception))
        {
            // After a conflict with another instance, the caller reads again.
            bool isConflict = exception.Code is Protocol.ErrorCode.NodeExists or Protocol.ErrorCode.NoNode;
            if (!isConflict)
                service.Log.JobEntryNotRecorded(path, "section", exception.Message);
            return isConflict;
        }
    }

    private async Task<IReadOnlyList<string>> ReadNamesAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await OptionalRead.ChildrenAsync(Client, parent, cancellationToken).ConfigureAwait(false);
        }
        catch (AccessDeniedException)
        {
            // A job needs no permission to read its parent. It is then found only by its own spelling.
            return [];
        }
    }
}
