using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Security.Cryptography;

namespace Coordination.Server.LogGrain;

/// <summary>The numbers are part of the protocol between silos.</summary>
internal enum MessageKind : byte
{
    /// <summary>Asks the log grain for the next committed rows.</summary>
    Poll = 1,

    /// <summary>Forwards writes to the sequencer.</summary>
    Requests = 2,

    /// <summary>The response to either.</summary>
    Reply = 3,
}

/// <param name="Sender">The incarnation of the silo that has sealed the message.</param>
/// <param name="Number">Counts the sender's messages of this kind, from 1.</param>
internal readonly record struct MessageId(MessageKind Kind, Guid Sender, long Number);

/// <summary>Encrypts and authenticates the calls of the log grain. Anybody may be able to call the silo port, but requests carry
/// identities, and rows have data and session passwords.</summary>
/// <remarks>A message is its <see cref="MessageId"/>, the ciphertext and a tag, with AES-GCM. Each kind and incarnation has a key
/// of its own, and the number is the nonce. An incarnation is random, so no nonce repeats, even after a restore.</remarks>
/// <param name="secret">A secret that only the database and its silos have.</param>
/// <param name="silo">The incarnation of this silo.</param>
internal sealed class MessageSealer(ReadOnlyMemory<byte> secret, Guid silo)
{
    /// <summary>The content of each call begins with an id of this length.</summary>
    public const int SubjectLength = 16;

    private const int KeyIdLength = 1 + 16;
    private const int HeaderLength = KeyIdLength + sizeof(long);
    private const int NonceLength = 12;
    private const int TagLength = 16;
    private const int KeyLength = 32;
    private const int MaxKeys = 16 << 10;

    private readonly ConcurrentDictionary<(MessageKind, Guid), byte[]> _keys = [];
    private readonly long[] _numbers = new long[(int)MessageKind.Reply + 1];

    public Guid Silo => silo;

    public byte[] Seal(MessageKind kind, ReadOnlySpan<byte> content, out MessageId id)
    {
        id = new MessageId(kind, silo, Interlocked.Increment(ref _numbers[(int)kind]));
        byte[] message = GC.AllocateUninitializedArray<byte>(HeaderLength + content.Length + TagLength);
        message[0] = (byte)kind;
        silo.TryWriteBytes(message.AsSpan(1));
        BinaryPrimitives.WriteInt64BigEndian(message.AsSpan(KeyIdLength), id.Number);
        byte[] key = FindKey(id, message);
        using var cipher = new AesGcm(key, TagLength);
        cipher.Encrypt(NonceOf(message), content, message.AsSpan(HeaderLength, content.Length), message.AsSpan(^TagLength));
        _keys.TryAdd((kind, silo), key);
        return message;
    }

    /// <summary>Decrypts a message within its array, which can have megabytes. So each array can be opened only once.</summary>
    /// <returns>The content; null unless a silo with the same secret has sealed exactly these bytes.</returns>
    public ReadOnlyMemory<byte>? OpenInPlace(byte[]? message, out MessageId id)
    {
        id = default;
        if (message is not { Length: >= HeaderLength + TagLength })
            return null;
        id = new MessageId(
            (MessageKind)message[0], new Guid(message.AsSpan(1, 16)),
            BinaryPrimitives.ReadInt64BigEndian(message.AsSpan(KeyIdLength)));
        byte[] key = FindKey(id, message);
        var content = message.AsMemory(HeaderLength..^TagLength);
        try
        {
            using var cipher = new AesGcm(key, TagLength);
            cipher.Decrypt(NonceOf(message), content.Span, message.AsSpan(^TagLength), content.Span);
        }
        catch (AuthenticationTagMismatchException)
        {
            return null;
        }
        // Only now, so that strangers cannot fill the cache.
        if (_keys.TryAdd((id.Kind, id.Sender), key) && _keys.Count > MaxKeys)
            _keys.Clear();
        return content;
    }

    // The number, after the end of the sender, which is the same for all messages with this key.
    private static ReadOnlySpan<byte> NonceOf(byte[] message) => message.AsSpan(HeaderLength - NonceLength, NonceLength);

    private byte[] FindKey(MessageId id, byte[] message)
    {
        if (_keys.TryGetValue((id.Kind, id.Sender), out byte[]? key))
            return key;
        key = new byte[KeyLength];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, secret.Span, key, salt: [], [.. "log grain"u8, .. message.AsSpan(0, KeyIdLength)]);
        return key;
    }
}
