using System.Security.Cryptography;
using System.Text;
using Coordination.Server.Sessions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Providers;
using Orleans.Runtime;
using Orleans.Storage;

namespace Coordination.Grains.Subscriptions;

/// <param name="Content">Empty if the record does not exist.</param>
/// <param name="ETag">Its version in the storage.</param>
internal sealed record SealedRecord(byte[] Content, string? ETag);

/// <summary>Encrypted records in Orleans' grain state. Every client can read that of an ensemble.</summary>
/// <remarks>A record is a format byte, a salt, the tag of AES-GCM, and the ciphertext. Its key is derived from the cluster's
/// secret, the salt and the record's name. So no key is used twice, and a record is valid only under its name.</remarks>
internal sealed partial class SealedRecords(
    [FromKeyedServices(ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME)] IGrainStorage storage, TicketSigner signer,
    ILogger<SealedRecords> logger)
{
    public const int MaxLength = 512 << 10;

    private const string StateName = "subscriptions";
    private const byte Format = 1;
    private const int SaltEnd = 1 + 24;
    private const int TagEnd = SaltEnd + 16;

    private static readonly byte[] s_nonce = new byte[12];

    private readonly byte[] _key = signer.DeriveKey("subscriptions"u8);

    /// <summary>Reads the latest version. A record that cannot be decrypted counts as empty.</summary>
    public async Task<SealedRecord> ReadAsync(string name)
    {
        var state = new GrainState<SealedState>(new SealedState());
        await storage.ReadStateAsync(StateName, IdOf(name), state);
        return new SealedRecord(state is { RecordExists: true, State.Bytes: var bytes } ? Open(name, bytes) : [], state.ETag);
    }

    /// <summary>Replaces a record, or deletes it if the content is empty.</summary>
    /// <exception cref="InconsistentStateException">The record has changed since it was read.</exception>
    public async Task<SealedRecord> WriteAsync(string name, byte[] content, SealedRecord known)
    {
        var state = new GrainState<SealedState>(new SealedState { Bytes = Seal(name, content) }, known.ETag);
        await (content.Length == 0
            ? storage.ClearStateAsync(StateName, IdOf(name), state)
            : storage.WriteStateAsync(StateName, IdOf(name), state));
        return new SealedRecord(content, content.Length == 0 ? null : state.ETag);
    }

    /// <summary>A hash that clients cannot predict.</summary>
    public byte[] HashOf(string name) => HMACSHA256.HashData(_key, Encoding.UTF8.GetBytes(name));

    // Of fixed length, for the key of a table. With the prefix, Orleans does not take it for a number.
    private GrainId IdOf(string name) => GrainId.Create(StateName, $"r{Convert.ToHexStringLower(HashOf(name), 0, 20)}");

    private AesGcm CipherOf(string name, ReadOnlySpan<byte> record) =>
        new(HKDF.DeriveKey(HashAlgorithmName.SHA256, _key, 32, record[..SaltEnd].ToArray(), HashOf(name)), TagEnd - SaltEnd);

    private byte[] Seal(string name, byte[] content)
    {
        byte[] record = new byte[TagEnd + content.Length];
        record[0] = Format;
        RandomNumberGenerator.Fill(record.AsSpan(1..SaltEnd));
        using var cipher = CipherOf(name, record);
        cipher.Encrypt(s_nonce, content, record.AsSpan(TagEnd), record.AsSpan(SaltEnd..TagEnd));
        return record;
    }

    private byte[] Open(string name, byte[] record)
    {
        try
        {
            if (record.Length < TagEnd || record[0] != Format)
                throw new CryptographicException("its format is unknown");
            byte[] content = new byte[record.Length - TagEnd];
            using var cipher = CipherOf(name, record);
            cipher.Decrypt(s_nonce, record.AsSpan(TagEnd), record.AsSpan(SaltEnd..TagEnd), content);
            return content;
        }
        catch (CryptographicException failure)
        {
            LogUnreadable(failure.Message);
            return [];
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Ignoring a record of subscribers that cannot be decrypted: {Reason}")]
    private partial void LogUnreadable(string reason);
}

/// <summary>The only grain state of the service.</summary>
internal sealed class SealedState
{
    public byte[] Bytes { get; init; } = [];
}

/// <summary>Stores the bytes as they are. Orleans' default would add the name of the type, which may change.</summary>
internal sealed class SealedStateSerializer : IGrainStorageSerializer
{
    public BinaryData Serialize<T>(T? input) => new(((SealedState)(object)input!).Bytes);

    public T Deserialize<T>(BinaryData input) => (T)(object)new SealedState { Bytes = input.ToArray() };
}
