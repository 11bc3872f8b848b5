namespace Coordination.Ensemble.Copies;

/// <summary>The three steps in which two authenticated servers decide whether they belong together. They exchange the results of
/// the first two, because often only one of them can know.</summary>
internal interface IPeerScreen
{
    Introduction Introduce();

    Objection Examine(NewPeer peer);

    /// <returns>Why the connection must be closed; null if it is accepted.</returns>
    string? Conclude(NewPeer peer, Objection own, Objection received);
}
