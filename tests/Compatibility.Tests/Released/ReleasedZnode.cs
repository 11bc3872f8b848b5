namespace Coordination.Compatibility.Tests.Released;

/// <summary>A znode as the released version returned it.</summary>
internal sealed record ReleasedZnode(byte[]? Data, Stat Stat, IReadOnlyList<AclEntry> Acl);
