using Orleans.Storage;

namespace Orleans.Configuration;

/// <summary>Configures a storage for the state of grains.</summary>
public sealed class CoordinationGrainStorageOptions : CoordinationProviderOptions, IStorageProviderSerializerOptions
{
    /// <summary>Serializes the state. By default, it is the application's serializer with the provider's name as its key, or else
    /// the one without a key.</summary>
    public IGrainStorageSerializer GrainStorageSerializer { get; set; } = null!;

    /// <summary>The maximum size of a serialized state, in bytes. Positive; 1,000,000 by default.</summary>
    /// <remarks>Keep it 16 kB below the servers' <c>jute.maxbuffer</c> and the client's
    /// <see cref="Coordination.Client.CoordinationClientOptions.LongestRequest"/>. A server closes the connection at a longer
    /// request.</remarks>
    public int MaxStateSize { get; set; } = 1_000_000;

    internal override string? FindError() =>
        MaxStateSize > 0 ? base.FindError() : $"{nameof(MaxStateSize)} must be positive, but is {MaxStateSize}";
}
