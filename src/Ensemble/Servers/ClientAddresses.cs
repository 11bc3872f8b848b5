namespace Coordination.Ensemble.Servers;

/// <summary>Decides which client addresses <c>/zookeeper/config</c> has.</summary>
/// <remarks>The result is stored as <see cref="EnsembleServer.ClientAddress"/>, so that all versions publish the same text.
/// Curator replaces its servers with those that have an address. So advertised addresses appear and disappear together: otherwise
/// a rolling restart would leave its clients with one server.</remarks>
internal static class ClientAddresses
{
    /// <param name="state">The state to be written.</param>
    /// <param name="configured">The servers in the options, for those whose line is not recorded.</param>
    public static EnsembleState Publish(EnsembleState state, IReadOnlyList<EnsembleServer> configured)
    {
        var servers = state.Servers.Select(server => server with
        {
            ListedAddress = server.ListedAddress ?? configured.FirstOrDefault(line => line.Id == server.Id)?.ClientAddress ?? "",
        }).ToList();
        bool isComplete = servers.All(static server => server.Folder == 0 || Preferred(server).Length > 0);
        return state with
        {
            Servers = [.. servers.Select(server => server with
            {
                ClientAddress = isComplete ? Preferred(server) : server.ListedAddress!,
            })],
        };
    }

    // A stored server can lack the advertised address. Its published one counts until the leader has asked the server.
    private static string Preferred(EnsembleServer server) =>
        (server.AdvertisedAddress ?? server.ClientAddress) is { Length: > 0 } advertised ? advertised : server.ListedAddress!;
}
