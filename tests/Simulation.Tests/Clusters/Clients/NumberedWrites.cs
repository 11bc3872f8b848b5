using Coordination.Engine.Log;
using Coordination.Protocol;
using Coordination.Simulation.Tests.Clusters.Checking;
using Coordination.Simulation.Tests.Clusters.Connecting;

namespace Coordination.Simulation.Tests.Clusters.Clients;

/// <summary>The numbered writes of a session that its client may send again, in the order of their numbers: all without a response,
/// and some recent ones with a response.</summary>
internal sealed class NumberedWrites(Random random)
{
    private const int MaxRetained = 30;

    private readonly List<NumberedWrite> _kept = [];
    private long _lastNumber;

    /// <summary>Assigns the next number to a write.</summary>
    public ClientRequest Number(ClientRequest request)
    {
        // The client does not repeat writes that it has given up.
        while (_kept.Count > MaxRetained
            || (_kept.Count > 0 && _kept[0] is { IsDone: true } or { IsOver: true } && random.Next(2) == 0))
        {
            _kept.RemoveAt(0);
        }
        _kept.Add(new NumberedWrite(++_lastNumber, request));
        return request with { Once = new OnceNumber(_lastNumber, _kept[0].Number) };
    }

    /// <summary>Returns the requests to repeat after a reconnect, before any other write: all without a response, and some of the
    /// acknowledged ones.</summary>
    public IEnumerable<ClientRequest> ToSendAgain() =>
        [.. _kept.Where(write => !write.IsOver && (!write.IsDone || random.Next(3) == 0)).Select(Again)];

    /// <summary>Returns a random recent write to send again unnecessarily; null for none.</summary>
    public ClientRequest? OneToSendAgain() =>
        _kept.Count > 0 && _kept[random.Next(_kept.Count)] is { IsOver: false } write ? Again(write) : null;

    /// <summary>Handles a response.</summary>
    public void HandleResponse(ClientRequest request, ErrorCode error)
    {
        if (_kept.Find(write => write.Number == request.Once.Number) is not { } found)
            return;
        if (error == ErrorCode.Ok)
            found.IsDone = true;
        else if (WriteErrors.IsValidationError(error) || random.Next(2) == 0)
            found.IsOver = true;
    }

    private ClientRequest Again(NumberedWrite write) =>
        write.Request with { Once = new OnceNumber(write.Number, _kept[0].Number), IsRepeated = true };
}
