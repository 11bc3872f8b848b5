using Coordination.Client.Requests;
using Coordination.Protocol;

namespace Coordination.Client.Recipes;

/// <summary>Derives the ACL of a recipe's znodes from their parent: a copy, with all permissions for the client's login. If the
/// client cannot copy the ACL, or could not use the znodes, they need a default ACL.</summary>
/// <remarks>Only the server knows which entries match a client, and ZooKeeper before 3.7 closes the connection if it is asked for
/// the identities. So this class tries an ACL in writes that always fail, once in each session.</remarks>
internal sealed class AclChooser(ICoordinationClient client)
{
    private const int MaxRemembered = 256;

    private static readonly Acl s_ownLogin = new(Permissions.All, new Identity("auth", ""));

    private readonly Dictionary<string, Acl[]> _byAcl = new(StringComparer.Ordinal);
    private ClientSession? _session;

    /// <param name="parent">The parent.</param>
    /// <param name="isServerPath">Whether the path is not relative to the root of the client.</param>
    /// <exception cref="NoNodeException">The parent does not exist.</exception>
    internal async Task<ChosenAcl> ChooseAsync(string parent, bool isServerPath)
    {
        IReadOnlyList<Acl> acl;
        try
        {
            var reading = isServerPath
                ? ((CoordinationClient)client).GetServerAclAsync(parent, CancellationToken.None)
                : client.GetAclAsync(parent);
            acl = (await reading.ConfigureAwait(false)).Entries;
        }
        catch (AccessDeniedException)
        {
            return Reject("this client may not read the ACL");
        }
        if (DerivedAcl.IsOpen(acl))
            return ChosenAcl.Open;
        if (acl.Any(DerivedAcl.IsMasked))
            return Reject(DerivedAcl.HasHash);
        string key = string.Join('\n', acl);
        if (Recall(key) is not { } copy)
        {
            (copy, bool isCertain) = await TryCandidatesAsync(acl, $"{parent.TrimEnd('/')}/trial-{Guid.NewGuid():n}", isServerPath)
                .ConfigureAwait(false);
            if (isCertain)
                Remember(key, copy);
        }
        return copy.Length > 0 ? ChosenAcl.Of(copy) : Reject("this client has no login, and could not use znodes with the ACL");

        ChosenAcl Reject(string problem) => new(new AclDefaults.Required(parent, problem));
    }

    internal void Forget()
    {
        lock (_byAcl)
            _byAcl.Clear();
    }

    private Acl[]? Recall(string key)
    {
        lock (_byAcl)
            return _session == client.Session ? _byAcl.GetValueOrDefault(key) : null;
    }

    private void Remember(string key, Acl[] copy)
    {
        lock (_byAcl)
        {
            if (_session != client.Session || _byAcl.Count == MaxRemembered)
                _byAcl.Clear();
            _session = client.Session;
            _byAcl[key] = copy;
        }
    }

    // The copy is empty if the client could use none.
    private async Task<(Acl[] Copy, bool IsCertain)> TryCandidatesAsync(IReadOnlyList<Acl> acl, string trial, bool isServerPath)
    {
        // Servers would store a second entry for a login that has all permissions already.
        Acl[] owners = [.. acl.Where(static entry => entry is { Permissions: Permissions.All, Identity.Scheme: not "ip" })];
        bool? isOwner = owners.Length == 0 ? false : await IsUsableAsync(owners, trial, isServerPath).ConfigureAwait(false);
        if (isOwner == true)
            return ([.. acl], true);
        if (await IsValidAsync([.. acl, s_ownLogin], trial, isServerPath).ConfigureAwait(false))
            return ([.. acl, s_ownLogin], isOwner is not null);
        bool? isUsable = await IsUsableAsync(acl, trial, isServerPath).ConfigureAwait(false);
        // A trial that has failed for another reason, such as a quota, leaves that error to the real create.
        return (isUsable == false ? [] : [.. acl], isUsable is not null);
    }

    // A server validates an ACL before it looks for the znode. It rejects the scheme auth for a client without a login.
    private async Task<bool> IsValidAsync(Acl[] acl, string missing, bool isServerPath)
    {
        try
        {
            await IdempotentWrite.RepeatAsync(client, SendAsync, CancellationToken.None, ErrorCode.NoNode).ConfigureAwait(false);
            return true;
        }
        catch (CoordinationException exception) when (exception.Code == ErrorCode.InvalidAcl)
        {
            return false;
        }

        Task SendAsync() => isServerPath
            ? SendToServerAsync(new SetAclRequest(string.Empty, missing, acl, ICoordinationClient.AnyVersion))
            : client.SetAclAsync(missing, acl).AsTask();
    }

    /// <returns>Whether the ACL lets the client write, create, delete and read; null if the trial has failed for another reason,
    /// such as a quota.</returns>
    private async Task<bool?> IsUsableAsync(IReadOnlyList<Acl> acl, string path, bool isServerPath)
    {
        var options = new CreateOptions { Acl = acl };
        var trial = client.BeginTransaction().Create(path, options: options).SetData(path, default)
            .Create($"{path}/child", options: options).Delete($"{path}/child").Check(path, version: int.MaxValue);
        bool? isUsable = null;
        await IdempotentWrite.RepeatAsync(client, SendAsync, CancellationToken.None).ConfigureAwait(false);
        return isUsable;

        async Task SendAsync()
        {
            try
            {
                var sending = isServerPath
                    ? SendToServerAsync(new MultiRequest(string.Empty, [.. trial.Operations], null))
                    : trial.CommitAsync().AsTask();
                await sending.ConfigureAwait(false);
            }
            catch (TransactionFailedException failure)
            {
                isUsable = failure switch
                {
                    { Reason: BadVersionException } => true,
                    { Reason: AccessDeniedException, Index: > 0 } or { Code: ErrorCode.InvalidAcl } => false,
                    { Reason: NoNodeException missing } => throw missing,
                    _ => null,
                };
            }
        }
    }

    private Task<T> SendToServerAsync<T>(PendingRequest<T> request) =>
        ((CoordinationClient)client).SendAsync(request, CancellationToken.None).AsTask();
}
