using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Orleans.Runtime;

namespace Coordination.Providers.Records;

/// <summary>The paths of the providers' znodes. Stored data depends on them, so they never change.</summary>
internal static class ZnodeLayout
{
    /// <summary>States and reminders are divided among 4,096 buckets by the first digits of their names, which keeps each list of
    /// children short.</summary>
    public const int BucketDigits = 3;

    private const int KeyBytes = 16;

    public static string Members(string root, string clusterId) => $"{root}/clusters/{Escape(clusterId)}/members";

    public static string Heartbeats(string root, string clusterId) => $"{root}/clusters/{Escape(clusterId)}/heartbeats";

    public static string Reminders(string root, string serviceId) => $"{root}/services/{Escape(serviceId)}/reminders";

    public static string States(string root, string serviceId, string provider) =>
        $"{root}/services/{Escape(serviceId)}/state/{Escape(provider)}";

    public static string State(string states, GrainId grain, string name) => InBucket(states, KeyOf(grain, name));

    /// <summary>The name of a reminder begins with the hash by which Orleans divides grains among the silos.</summary>
    public static string Reminder(string reminders, GrainId grain, string name) =>
        InBucket(reminders, ReminderPrefix(grain) + KeyOf(grain, name));

    public static string ReminderPrefix(GrainId grain) => $"{grain.GetUniformHashCode():x8}-";

    public static string Bucket(string table, string name) => $"{table}/{name[..BucketDigits]}";

    private static string InBucket(string table, string name) => $"{Bucket(table, name)}/{name}";

    // "." and ".." are not valid names.
    private static string Escape(string id) => id is "." or ".." ? id.Replace(".", "%2E") : Uri.EscapeDataString(id);

    // The parts of a grain's id are any bytes. Each part has its length in front, so that different ids never give the same input.
    private static string KeyOf(GrainId grain, string name)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        Append(hash, grain.Type.AsSpan());
        Append(hash, grain.Key.AsSpan());
        Append(hash, Encoding.UTF8.GetBytes(name));
        return Convert.ToHexStringLower(hash.GetHashAndReset(), 0, KeyBytes);
    }

    private static void Append(IncrementalHash hash, ReadOnlySpan<byte> part)
    {
        Span<byte> length = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(length, part.Length);
        hash.AppendData(length);
        hash.AppendData(part);
    }
}
