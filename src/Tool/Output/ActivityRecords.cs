namespace Coordination.Tool.Output;

// top
internal sealed record TopJson(
    int Seconds, RatesJson Total, IEnumerable<BusyClientJson> Clients, IEnumerable<BusyPathJson> Paths,
    IEnumerable<string> Notes) : JsonRecord;
internal sealed record RatesJson(double Requests, double Bytes, double Watches, double Errors);
internal sealed record TopClientJson(
    string? Session, string? ClientName, string Address, IEnumerable<string> Identities, string Server);
internal sealed record BusyClientJson(TopClientJson Client, RatesJson Rates, string? Path, double PathShare);
internal sealed record BusyPathJson(string Path, RatesJson Rates, TopClientJson? Client, double ClientShare);

// end-session
internal sealed record EndedSessionJson(string Session, bool IsEnded, int Ephemerals, IEnumerable<string> Paths) : JsonRecord;

// restrict
internal sealed record RestrictedJson(string Client, int? Rate, string Until) : JsonRecord;
