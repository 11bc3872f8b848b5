using System.Text.Json;

namespace Coordination.Client.Recipes;

/// <summary>One membership in a group, which lasts as long as its ephemeral znode. It follows the assignment, and computes it while
/// it is the oldest member.</summary>
internal sealed class PartitionMember(PartitionGroup group, ContenderNode node, PartitionWorkers workers)
{
    private readonly ICoordinationClient _client = group.Client;
    private readonly ChangeSignal _signal = new();

    // The data of a member never changes. Null stands for a znode with other data.
    private readonly Dictionary<string, MemberData?> _known = new(StringComparer.Ordinal);

    /// <summary>Returns when the membership is lost. Its callbacks are cancelled, but may still run.</summary>
    internal async Task RunAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(node.Session.Ended, cancellationToken);
        try
        {
            await FollowAsync(either.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (node.Session.Ended.IsCancellationRequested)
        {
            // The caller joins again in the next session.
        }
        finally
        {
            _client.Forget(group.Path, _signal.Notify);
            _client.Forget(node.Parent, _signal.Notify);
            // Leaving first lets the next owners queue while the callbacks stop.
            var leaving = group.ReleaseAsync(node.LeaveAsync());
            workers.Apply(PartitionAssignment.Empty, node.Name);
            await leaving.ConfigureAwait(false);
        }
    }

    private async Task FollowAsync(CancellationToken cancellationToken)
    {
        for (int failures = 0; ; failures++)
        {
            await Retry.DelayAsync(_client, failures, cancellationToken).ConfigureAwait(false);
            try
            {
                _signal.Reset();
                if (!await UpdateAsync(cancellationToken).ConfigureAwait(false))
                    return;
                failures = 0;
                await _signal.Changed.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            catch (NoNodeException)
            {
                // The group was deleted.
                return;
            }
            catch (CoordinationException exception) when (SchedulingRules.MayRetry(exception))
            {
                group.Log.Retrying(group.Path, exception);
            }
        }
    }

    /// <returns>False if this member's znode is missing.</returns>
    private async Task<bool> UpdateAsync(CancellationToken cancellationToken)
    {
        var znode = await _client.GetDataAsync(group.Path, _signal.Notify, cancellationToken).ConfigureAwait(false);
        var assignment = group.Parse(znode);
        var children = await _client.GetChildrenAsync(node.Parent, _signal.Notify, cancellationToken).ConfigureAwait(false);
        var names = SequentialName.Sort(children.Names);
        if (!names.Contains(node.Name))
            return false;
        var members = await ReadMembersAsync(names, cancellationToken).ConfigureAwait(false);
        if (members is [{ Data: var oldest }, ..] && oldest.Partitions != group.Count)
        {
            throw new InvalidOperationException(
                $"the member {oldest.Name} of {group.Path} has {oldest.Partitions} partitions, not {group.Count}. " +
                "Stop all members to change the number");
        }
        AssignedMember[] live =
        [
            .. members.Where(member => member.Data.Partitions == group.Count)
                .Select(static member => new AssignedMember(member.Id, member.Data.Name, member.Data.Weight)),
        ];
        if (live.FirstOrDefault()?.Id != node.Name || assignment.Members.SequenceEqual(live))
        {
            workers.Apply(assignment, node.Name);
            return true;
        }
        // The watch reports this write, and the next round applies it.
        var hanging = live.SelectMany((member, at) => (_known[member.Id]!.Hanging ?? []).Select(index => (at, index))).ToHashSet();
        var next = PartitionPlanner.Plan(assignment, live, group.Count, group.Options.Standbys, hanging);
        byte[] data = JsonSerializer.SerializeToUtf8Bytes(next, SchedulingJson.Default.PartitionAssignment);
        await _client.BeginTransaction().In(node.Session).Check(node.Path).SetData(group.Path, data, znode.Version)
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task<List<(string Id, MemberData Data)>> ReadMembersAsync(List<string> names, CancellationToken cancellationToken)
    {
        foreach (string gone in _known.Keys.Except(names).ToList())
            _known.Remove(gone);
        string[] unknown = [.. names.Except(_known.Keys)];
        var znodes = await Task.WhenAll(
            unknown.Select(name => OptionalRead.DataAsync(_client, $"{node.Parent}/{name}", cancellationToken).AsTask()))
            .ConfigureAwait(false);
        foreach (var (name, znode) in unknown.Zip(znodes))
        {
            var data = znode is { } found ? SchedulingJson.TryParse(found.Data.Span, SchedulingJson.Default.MemberData) : null;
            _known[name] = data is { Weight: > 0 and <= PartitionGroupOptions.MaxWeight } ? data : null;
        }
        return [.. names.Where(name => _known[name] is not null).Select(name => (name, _known[name]!))];
    }
}
