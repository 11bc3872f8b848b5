using System.Text.Json.Serialization;

namespace Coordination.Inspection.Control;

/// <summary>What clients and paths are ranked by. The numbers are part of the protocol.</summary>
internal enum TopOrder
{
    Requests,
    Bytes,
    Watches,
    Errors,
}

/// <summary>Asks for the busiest clients and paths at and below a path.</summary>
internal sealed record TopQuery(string Path, TopOrder By, int Limit)
{
    public const int MaxLimit = 100;
}

/// <summary>Estimates per second.</summary>
/// <param name="Requests">Requests, without heartbeats.</param>
/// <param name="Bytes">Bytes received and sent.</param>
/// <param name="Watches">Watches that were set, and events that were sent.</param>
/// <param name="Errors">Responses with an error.</param>
internal sealed record Rates(double Requests, double Bytes, double Watches, double Errors)
{
    public static Rates Zero { get; } = new(0, 0, 0, 0);

    public static Rates operator +(Rates one, Rates other) =>
        new(one.Requests + other.Requests, one.Bytes + other.Bytes, one.Watches + other.Watches, one.Errors + other.Errors);

    public double Of(TopOrder order) => order switch
    {
        TopOrder.Requests => Requests,
        TopOrder.Bytes => Bytes,
        TopOrder.Watches => Watches,
        _ => Errors,
    };
}

/// <summary>A session. Without an id, it is all visitors of a silo's console, or all Orleans clients without a session.</summary>
internal sealed record TopClient(
    string? Session, string? ClientName, string Address, IReadOnlyList<string> Identities, string Server);

/// <summary>A client with its busiest path, which has a share from 0 to 1 of the client's load.</summary>
internal sealed record BusyClient(TopClient Client, Rates Rates, string? Path, double PathShare);

/// <summary>A path with its busiest client, which has a share from 0 to 1 of the path's load.</summary>
internal sealed record BusyPath(string Path, Rates Rates, TopClient? Client, double ClientShare)
{
    /// <summary>Ends a path that stands for several znodes below its parent.</summary>
    public const string AnyName = "*";
}

/// <summary>The busiest clients and paths of the last seconds.</summary>
internal sealed record TopReport(
    int Seconds, Rates Total, IReadOnlyList<BusyClient> Clients, IReadOnlyList<BusyPath> Paths, IReadOnlyList<string> Notes)
{
    /// <summary>The notes that name the clients which a silo slows down. One silo's report has them only here,
    /// because not every reader may see clients.</summary>
    public IReadOnlyList<string>? Slowed { get; init; }
}

[JsonSerializable(typeof(TopReport))]
internal sealed partial class TopReportJson : JsonSerializerContext;
