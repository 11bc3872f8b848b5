using System.Net;

namespace Coordination.Hosting.Options;

/// <summary>The address of the gateway for Orleans clients: <c>HOST</c> or <c>HOST:PORT</c>.</summary>
internal sealed class AdvertisedGatewayOption(string name) : Option(name)
{
    private const int MaxLength = 120;

    /// <summary>Returns <c>HOST:PORT</c>; null if that is the silo's address with the gateway's port.</summary>
    public string? Read(IConfiguration values, int port)
    {
        if (Text(values) is not { } text)
        {
            var bound = KnownOptions.GatewayAddress.Read(values);
            return IsWildcard(bound) || bound.Equals(KnownOptions.SiloAddress.Read(values))
                ? null
                : $"{new IPEndPoint(bound, port)}";
        }
        string withPort = !text.Contains(':') || text.EndsWith(']') ? $"{text}:{port}"
            : !text.StartsWith('[') && IPAddress.TryParse(text, out var address) ? $"{new IPEndPoint(address, port)}"
            : text;
        bool isValid = text.Length <= MaxLength && Uri.TryCreate($"tcp://{withPort}", UriKind.Absolute, out var uri) && uri.Port > 0
            && withPort.Equals($"{uri.Host}:{uri.Port}", StringComparison.OrdinalIgnoreCase)
            && !(IPAddress.TryParse(uri.Host, out var host) && IsWildcard(host));
        return isValid
            ? withPort
            : throw Invalid(
                text, $"an address that clients can dial, such as silo1.example.org:30000, of up to {MaxLength} characters");
    }

    public override void Check(IConfiguration values) => Read(values, IPEndPoint.MaxPort);

    private static bool IsWildcard(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
}
