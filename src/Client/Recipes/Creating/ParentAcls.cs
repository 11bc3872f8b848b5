using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>Remembers the ACLs that the recipes of a client give the children of their parents.</summary>
/// <remarks>No watch reports a new ACL. So a choice expires after a second: a busy recipe sends one further read in that time, and
/// still follows an operator who protects its parent.</remarks>
internal sealed class ParentAcls
{
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(1);
    private static readonly ConditionalWeakTable<ICoordinationClient, ParentAcls> s_byClient = [];

    private readonly ICoordinationClient _client;
    private readonly Dictionary<string, Parent> _parents = new(StringComparer.Ordinal);
    private long _sweptAt;

    private ParentAcls(ICoordinationClient client)
    {
        _client = client;
        Chooser = new AclChooser(client);
    }

    internal AclChooser Chooser { get; }

    internal static ParentAcls Of(ICoordinationClient client) => s_byClient.GetValue(client, static client => new(client));

    /// <summary>Makes the next create below a znode read its ACL again.</summary>
    internal static void Forget(ICoordinationClient client, string path)
    {
        if (!s_byClient.TryGetValue(client, out var acls))
            return;
        lock (acls._parents)
            acls._parents.GetValueOrDefault(path)?.Choice = null;
    }

    /// <summary>Drops all choices, because the client has another identity.</summary>
    internal static void ForgetAll(ICoordinationClient client)
    {
        if (!s_byClient.TryGetValue(client, out var acls))
            return;
        acls.Chooser.Forget();
        lock (acls._parents)
            acls._parents.Clear();
    }

    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal Task<ChosenAcl> ReadAsync(string parent) => Find(parent).Choice;

    /// <summary>Sends a create as soon as its ACL is known, and after those of earlier calls for this parent.</summary>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal async ValueTask<T> SendAsync<T>(string parent, Func<ChosenAcl, ValueTask<T>> send, CancellationToken cancellationToken)
    {
        var (choice, order) = Find(parent);
        ValueTask<T> sending;
        // A caller can put elements without waiting for each one. The waiters of a task resume in any order, but not those of this.
        await order.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            sending = send(await choice.WaitAsync(cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            order.Release();
        }
        return await sending.ConfigureAwait(false);
    }

    private (Task<ChosenAcl> Choice, SemaphoreSlim Order) Find(string path)
    {
        Parent? parent;
        TaskCompletionSource<ChosenAcl> choosing;
        lock (_parents)
        {
            if (!_parents.TryGetValue(path, out parent))
            {
                Sweep();
                parent = _parents[path] = new Parent();
            }
            if (IsCurrent(parent))
                return (parent.Choice!, parent.Order);
            choosing = new TaskCompletionSource<ChosenAcl>(TaskCreationOptions.RunContinuationsAsynchronously);
            parent.Choice = choosing.Task;
        }
        _ = ChooseAsync(path, parent, choosing);
        return (choosing.Task, parent.Order);
    }

    private async Task ChooseAsync(string path, Parent parent, TaskCompletionSource<ChosenAcl> choosing)
    {
        var choice = Chooser.ChooseAsync(path, isServerPath: false);
        await ((Task)choice).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_parents)
            parent.ChosenAt = _client.TimeProvider.GetTimestamp();
        choosing.SetFromTask(choice);
        // All callers may have been cancelled.
        _ = choosing.Task.Exception;
    }

    private bool IsCurrent(Parent parent) => parent.Choice is { } choice
        && (!choice.IsCompleted || (choice.IsCompletedSuccessfully && !IsOld(parent.ChosenAt)));

    private bool IsOld(long timestamp) => _client.TimeProvider.GetElapsedTime(timestamp) >= s_maxAge;

    // An application can have a lock for each of its customers. Only the parents of the last seconds are kept.
    private void Sweep()
    {
        if (!IsOld(_sweptAt))
            return;
        _sweptAt = _client.TimeProvider.GetTimestamp();
        foreach (var (path, parent) in _parents)
        {
            if (!IsCurrent(parent) && parent.Order.CurrentCount > 0)
                _parents.Remove(path);
        }
    }

    private sealed class Parent
    {
        public SemaphoreSlim Order { get; } = new(1, 1);

        public Task<ChosenAcl>? Choice { get; set; }

        public long ChosenAt { get; set; }
    }
}
