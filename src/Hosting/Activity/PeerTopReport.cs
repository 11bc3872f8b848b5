using System.Text.Json.Serialization;
using Coordination.Inspection.Control;

namespace Coordination.Hosting.Activity;

/// <summary>The report of one silo for another. Its JSON is that of a <see cref="TopReport"/> with one more property.</summary>
/// <remarks><c>Silo</c> is the silo incarnation.</remarks>
internal sealed record PeerTopReport(
    int Seconds, Rates Total, IReadOnlyList<BusyClient> Clients, IReadOnlyList<BusyPath> Paths, IReadOnlyList<string> Notes,
    IReadOnlyList<string> Slowed, Guid Silo);

[JsonSerializable(typeof(PeerTopReport))]
internal sealed partial class PeerTopJson : JsonSerializerContext;
