using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Coordination.Client.Recipes;

/// <summary>A member of a group, which also follows the other members.</summary>
/// <remarks>Compatible with Curator's <c>GroupMember</c>: each member is an ephemeral znode with its id as the name. It follows the
/// rules of <see cref="ZnodeCache"/>. While the connection is lost, the last known members are returned.</remarks>
[SuppressMessage("ApiDesign", "RS0026", Justification = ZnodeCache.Overloads)]
[SuppressMessage("ApiDesign", "RS0027", Justification = ZnodeCache.Overloads)]
public sealed class GroupMember : IAsyncDisposable
{
    private readonly PersistentNode _node;
    private readonly CacheFollower _cache;
    private volatile View _view = new(ImmutableDictionary<string, ReadOnlyMemory<byte>>.Empty, CacheSnapshot.NoNames);

    private GroupMember(
        ICoordinationClient client, string path, string id, ReadOnlyMemory<byte> data, Func<CacheChange, Task>? changed)
    {
        _cache = new CacheFollower(client, path, CacheScope.Children, new CacheOptions
        {
            NeedsRoot = true,
            Published = (update, _) => Apply(update),
            Calls = MemberChanges.CallsOf(changed, path),
        });
        _node = new PersistentNode(client, SnapshotBuilder.Join(path, id), data);
    }

    /// <summary>Whether the members may have changed, because the connection was lost or the group has become unreadable.</summary>
    public bool IsStale => _cache.IsStale;

    /// <summary>The data of all members by id, including this one. The result never changes. The data of an
    /// <see cref="Unreadable"/> member is empty.</summary>
    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Members => _view.Members;

    /// <summary>The ids of the members whose data the client may not read.</summary>
    public IReadOnlySet<string> Unreadable => _view.Unreadable;

    /// <summary>Joins a group, and waits until its members are known.</summary>
    /// <param name="client">The client.</param>
    /// <param name="path">The znode of the group; created as a container if it does not exist.</param>
    /// <param name="id">The id of the member, which is the name of its znode.</param>
    /// <param name="data">The data of the member.</param>
    /// <param name="changed">Called when a member joins, leaves, changes its data or becomes unreadable; null for no
    /// handler.</param>
    /// <param name="cancellationToken">Cancels the wait, and leaves the group.</param>
    /// <exception cref="AccessDeniedException">The client may not join the group, or may not read its znode.</exception>
    public static Task<GroupMember> JoinAsync(
        ICoordinationClient client, string path, string id, ReadOnlyMemory<byte> data = default,
        Action<CacheChange>? changed = null, CancellationToken cancellationToken = default) =>
        JoinAsync(client, path, id, data, HandlerQueue.Wrap(changed), cancellationToken);

    /// <inheritdoc
    ///     cref="JoinAsync(ICoordinationClient, string, string, ReadOnlyMemory{byte}, Action{CacheChange}, CancellationToken)"/>
    [OverloadResolutionPriority(1)]
    public static async Task<GroupMember> JoinAsync(
        ICoordinationClient client, string path, string id, ReadOnlyMemory<byte> data = default,
        Func<CacheChange, Task>? changed = null, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        var member = new GroupMember(client, path, id, data, changed);
        try
        {
            await member._node.CreatedAsync(cancellationToken).ConfigureAwait(false);
            await member._cache.StartAsync(cancellationToken).ConfigureAwait(false);
            return member;
        }
        catch
        {
            await member.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Changes the data of this member in the background.</summary>
    public void SetData(ReadOnlyMemory<byte> data) => _node.SetData(data);

    /// <summary>Waits until <see cref="Members"/> reflects the client's earlier writes, like
    /// <see cref="ZnodeCache.WaitForOwnWritesAsync"/>. It does not wait for <see cref="SetData"/>.</summary>
    public Task WaitForOwnWritesAsync(CancellationToken cancellationToken = default) =>
        _cache.WaitForOwnWritesAsync(cancellationToken);

    /// <summary>Leaves the group.</summary>
    public async ValueTask DisposeAsync()
    {
        await _cache.DisposeAsync().ConfigureAwait(false);
        await _node.DisposeAsync().ConfigureAwait(false);
    }

    private void Apply(CacheUpdate update)
    {
        var (members, unreadable) = _view;
        foreach (var (id, change) in MemberChanges.Of(update, _cache.Path))
        {
            bool hasLeft = change is { Now: null, IsUnreadable: false };
            members = hasLeft ? members.Remove(id) : members.SetItem(id, change.Now.GetValueOrDefault().Data);
            unreadable = change.IsUnreadable ? unreadable.Add(id) : unreadable.Remove(id);
        }
        _view = new View(members, unreadable);
    }

    private sealed record View(ImmutableDictionary<string, ReadOnlyMemory<byte>> Members, ImmutableSortedSet<string> Unreadable);
}
