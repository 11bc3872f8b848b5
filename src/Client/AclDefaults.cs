using System.Collections.ObjectModel;
using Coordination.Client.Transactions;
using Coordination.Protocol;

namespace Coordination.Client;

/// <summary>Gives the creates of a client its <see cref="CoordinationClientOptions.DefaultAcl"/>.</summary>
/// <remarks>The placeholders are recognized by reference. So a copy of some options keeps its placeholder, and an explicit ACL with
/// the same entries stays as it is. Without a default ACL, their entries are sent.</remarks>
internal sealed class AclDefaults(IReadOnlyList<Acl>? acl)
{
    private readonly Acl[]? _acl = acl?.ToArray();

    /// <summary>The placeholder for the default ACL.</summary>
    internal static IReadOnlyList<Acl> Unset { get; } = [Acl.Open];

    internal bool IsSet => _acl is not null;

    internal static void Validate(IReadOnlyList<Acl>? acl, string name)
    {
        if (acl is { Count: 0 })
            throw new ArgumentException("the ACL has no entry, but needs at least one; null gives everyone all permissions", name);
        foreach (var (index, entry) in (acl ?? []).Index())
        {
            if (entry is not { Identity: { Scheme.Length: > 0, Id: not null }, Permissions: > 0 and <= Permissions.All })
                throw new ArgumentException($"entry {index} of the ACL needs a scheme, an id and at least one permission", name);
        }
    }

    /// <summary>Returns an ACL that grants only reading, to the identities that may read with another one.</summary>
    internal static Acl[] ReadersOf(IEnumerable<Acl> acl) =>
    [
        .. acl.Where(static entry => entry.Permissions.HasFlag(Permissions.Read))
            .Select(static entry => entry with { Permissions = Permissions.Read }).Distinct(),
    ];

    /// <exception cref="AccessDeniedException">The options require a default ACL, and there is none.</exception>
    internal CreateOptions Apply(CreateOptions? options)
    {
        options ??= CreateOptions.Persistent;
        if (options.Acl is Required required)
        {
            var acl = _acl ?? throw required.CreateFailure();
            return options with { Acl = required.IsReadOnly ? ReadersOf(acl) : acl };
        }
        bool isReplaced = ReferenceEquals(options.Acl, Unset) || options.Acl is Fallback;
        return _acl is not null && isReplaced ? options with { Acl = _acl } : options;
    }

    /// <summary>Returns a copy of the operations.</summary>
    /// <inheritdoc cref="Apply" path="/exception"/>
    internal TransactionOperation[] OperationsOf(Transaction transaction) =>
    [
        .. transaction.Operations.Select(one => one.Options is { } options && (IsSet || options.Acl is Required)
            ? one with { Options = Apply(options) }
            : one),
    ];

    /// <summary>An ACL that the default ACL replaces. A recipe cannot see the default of a client inside a wrapper.</summary>
    internal sealed class Fallback(Acl[] entries) : ReadOnlyCollection<Acl>(entries);

    /// <summary>The placeholder for a znode that cannot get its parent's ACL. Its create fails without a default ACL.</summary>
    internal sealed class Required(string parent, string problem) : ReadOnlyCollection<Acl>([])
    {
        /// <summary>Whether the znode gets only the readers of the default ACL.</summary>
        internal bool IsReadOnly { get; init; }

        internal AccessDeniedException CreateFailure(string remedy = "Check the login, or set the client's option DefaultAcl") =>
            new("create", parent, "an ACL to copy to a new child", $"that {problem}. {remedy}") { UncopiedBecause = problem };
    }
}
