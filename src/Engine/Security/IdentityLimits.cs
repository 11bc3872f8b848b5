using System.Text;
using Coordination.Protocol;

namespace Coordination.Engine.Security;

/// <summary>Bounds the memory that a client's identities use. Each write that is forwarded to a leader contains them all.</summary>
internal static class IdentityLimits
{
    public const int MaxCount = 256;

    public const int MaxBytes = 64 << 10;

    public static bool AreTooLong(Identity[] identities) =>
        identities.Sum(static identity => (long)Encoding.UTF8.GetByteCount(identity.Id)) > MaxBytes;
}
