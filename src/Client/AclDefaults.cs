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

    /// <summary>The placeholder for an ACL that grants only reading, to the readers of the default ACL.</summary>
    internal static IReadOnlyList<Acl> UnsetReadOnly { get; } = [Acl.ReadOnly];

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

    internal CreateOptions Apply(CreateOptions? options)
    {
        options ??= CreateOptions.Persistent;
        if (_acl is null)
            return options;
        if (ReferenceEquals(options.Acl, Unset) || options.Acl is Fallback)
            return options with { Acl = _acl };
        return ReferenceEquals(options.Acl, UnsetReadOnly) ? options with { Acl = ReadersOf(_acl) } : options;
    }

    /// <summary>Returns a copy of the operations.</summary>
    internal TransactionOperation[] OperationsOf(Transaction transaction) => _acl is null
        ? [.. transaction.Operations]
        : [.. transaction.Operations.Select(one => one.Options is null ? one : one with { Options = Apply(one.Options) })];

    /// <summary>An ACL that the default ACL replaces. A recipe cannot see the default of a client inside a wrapper.</summary>
    internal sealed class Fallback(Acl[] entries) : ReadOnlyCollection<Acl>(entries);
}
