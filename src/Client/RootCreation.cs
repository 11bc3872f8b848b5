using Coordination.Client.Recipes;
using Coordination.Client.Requests;
using Coordination.Client.Watching;
using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>Creates znodes whose paths are not relative to the client's root.</summary>
internal sealed class RootCreation(CoordinationClient client, WatchTable watches)
{
    /// <summary>Creates the root of the connection string and its parents, if they do not exist.</summary>
    /// <param name="options">The options of the root and its parents.</param>
    /// <param name="inherits">Whether a recipe creates the root, which then takes its ACL from its parent.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    internal async ValueTask EnsureAsync(CreateOptions options, bool inherits, CancellationToken cancellationToken)
    {
        string root = client.Chroot;
        if (root.Length == 0 || await client.ExistsAsync("/", cancellationToken).ConfigureAwait(false) is not null)
            return;
        for (int slash = root.IndexOf('/', 1); slash > 0; slash = root.IndexOf('/', slash + 1))
            await EnsureParentAsync(root[..slash], options, cancellationToken).ConfigureAwait(false);
        if (inherits)
            options = await InheritAsync(root, options, cancellationToken).ConfigureAwait(false);
        var own = client.DefaultAcl.Apply(options);
        if (!ReferenceEquals(own.Acl, options.Acl))
            await RequireUsableAsync(root, own.Acl, cancellationToken).ConfigureAwait(false);
        if (!await ExistsOnServerAsync(root, cancellationToken).ConfigureAwait(false))
            await CreateOnServerAsync(root, own, cancellationToken).ConfigureAwait(false);
    }

    // A parent never gets the default ACL, because other applications create their roots there.
    private async Task EnsureParentAsync(string path, CreateOptions options, CancellationToken cancellationToken)
    {
        if (await ExistsOnServerAsync(path, cancellationToken).ConfigureAwait(false))
            return;
        if (ReferenceEquals(options.Acl, AclDefaults.Unset))
            options = await InheritAsync(path, options, cancellationToken).ConfigureAwait(false);
        if (options.Acl is AclDefaults.Required required)
            throw required.CreateFailure($"Check the login, or create {path} with an ACL");
        await CreateOnServerAsync(path, options, cancellationToken).ConfigureAwait(false);
    }

    private async Task<CreateOptions> InheritAsync(string path, CreateOptions options, CancellationToken cancellationToken)
    {
        var choosing = ParentAcls.Of(client).Chooser.ChooseAsync(RecipeCreate.ParentOf(path), isServerPath: true);
        return (await choosing.WaitAsync(cancellationToken).ConfigureAwait(false)).ApplyTo(options);
    }

    // A root with a mistyped default ACL would exclude the application even after the correction. Only the server knows whether an
    // entry matches, so this tries the root in a transaction whose last operation always fails.
    private async Task RequireUsableAsync(string root, IReadOnlyList<Acl> acl, CancellationToken cancellationToken)
    {
        var trial = client.BeginTransaction().Create(root, options: new CreateOptions { Acl = acl }).Create($"{root}/trial")
            .Check(root, version: int.MaxValue);
        try
        {
            await IdempotentWrite.RepeatAsync(client, SendAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (TransactionFailedException failure) when (failure is { Index: > 0, Reason: AccessDeniedException })
        {
            string identities = string.Join(", ", acl.Select(static entry => Describe(entry.Identity)));
            throw new AccessDeniedException(
                "create", root, "a DefaultAcl that lets this client read its root and create znodes in it",
                $"one for {identities} that does not. Correct DefaultAcl or the login; the root was not created");
        }
        catch (TransactionFailedException)
        {
            // The creation reports any other error.
        }

        Task SendAsync() =>
            client.SendAsync(new MultiRequest(string.Empty, [.. trial.Operations], null), cancellationToken).AsTask();
    }

    private static string Describe(Identity identity) =>
        $"{identity.Scheme}:{(identity.Scheme == "digest" ? identity.Id.Split(':')[0] : identity.Id)}";

    // It precedes each create, since the ACL of the parent may not allow creating a znode that exists.
    private async ValueTask<bool> ExistsOnServerAsync(string path, CancellationToken cancellationToken) =>
        await client.SendAsync(ExistsRequest.Take(string.Empty, path, watches, null), cancellationToken).ConfigureAwait(false)
            is not null;

    private async ValueTask CreateOnServerAsync(string path, CreateOptions options, CancellationToken cancellationToken) =>
        await IdempotentWrite.RepeatAsync(
            client, () => client.SendAsync(CreateRequest.Take(string.Empty, path, default, options), cancellationToken).AsTask(),
            cancellationToken).ConfigureAwait(false);
}
