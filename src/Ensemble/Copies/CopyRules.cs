namespace Coordination.Ensemble.Copies;

/// <summary>The decisions that keep an ensemble apart from its copies, its predecessors and its successors. Tests replace one rule
/// at a time and verify that the simulation detects the error.</summary>
internal class CopyRules
{
    /// <summary>A folder that starts at another address has moved or is a copy, and cannot know which. The stored addresses of a
    /// copy lead to the original, whose servers would reject it and report it to their operator. So it dials only those of its
    /// options.</summary>
    public virtual bool DialsStoredAddresses(bool hasMoved) => !hasMoved;

    /// <summary>A copy has the secret and the folder id of its original, and at first the same log. Only its address differs. If it
    /// were accepted, it would vote and confirm rows in the original's name, and make that look outdated. An unknown folder has no
    /// such rights, and must connect to join.</summary>
    /// <remarks>The caller's own list never counts, not even a later committed one while this server has no leader, the old address
    /// does not answer and the histories agree. A staging copy that has stored its addresses shows the same to an original that is
    /// behind. Only the operator knows which it is, so a server without a leader advises a restart with the address.</remarks>
    public virtual bool AcceptsAddress(bool isKnownFolder, bool isNamed) => !isKnownFolder || isNamed;

    /// <summary>A suspended member has no list and no history to compare. But a copy's leader could remove its folder from the
    /// copy's list, and it would then give up files that the original needs. So it rejects a server that its options have at
    /// another address.</summary>
    public virtual bool AcceptsAddressWhileSuspended(bool isListedServer, bool isNamed) => !isListedServer || isNamed;

    /// <summary>Servers that have received each other's addresses could store neither, because a list has no address twice. So a
    /// server takes the address of another, which gets the free one, if its folder has announced it. Without that proof, a typing
    /// mistake would change the address of a server that has not moved.</summary>
    public virtual bool SwapsAddresses(bool hasAnnouncedAddress) => hasAnnouncedAddress;

    /// <summary>A server whose stored address is outdated is rejected by each server that starts with old options, so that is
    /// reported at once. An address behind a translation is not outdated: storing it would make the server unreachable.</summary>
    public virtual bool ReportsOtherAddress(bool isTranslated) => !isTranslated;

    /// <summary>A server that was down while another one moved has the old address in its options and its list. If the moved server
    /// leads, it is the only source of the new list. So the addresses that a listed peer names count, too.</summary>
    public virtual bool TrustsListedPeers => true;

    /// <summary>Behind a translated address, or with two names, a server announces another address than the others dial. What it
    /// announces at a dialled address counts as named. Otherwise such servers would all reject each other.</summary>
    public virtual bool LearnsAliases => true;

    /// <summary>Committed rows never change, so two servers that differ in one have forked, and both may have acknowledged writes.
    /// They exchange no messages: a later term, a checkpoint or a claim that the folder is outdated would replace one history by
    /// the other. The log of a rolled-back disk is a prefix, so that is still repaired.</summary>
    public virtual bool ComparesHistories => true;

    /// <summary>The proof of a fork disappears when the other side trims its log, and its checkpoint would then be accepted. So a
    /// server stops for good if the other history has a leader at an address of its list, and its own has none. One that has a
    /// majority continues, or a copy could stop its original.</summary>
    public virtual bool StopsForOtherHistory(bool leadsAtListedAddress, bool hasLostMajority) =>
        leadsAtListedAddress && hasLostMajority;

    /// <summary>The old servers can return after a recovery, and elect a leader. They then look like the first of two ensembles, to
    /// which the second yields. But the operator has replaced them, so the recovered ensemble only reports them.</summary>
    public virtual bool RecognizesPredecessors => true;

    /// <summary>An old server that serves beside its successor gives locks a second holder, so it waits. But a recovery can be a
    /// mistake, or that of a copy, and must stop no running ensemble. So a server that has served continues, and so does one whose
    /// successor has taken none of the old addresses.</summary>
    public virtual bool WaitsForSuccessor(bool isAtListedAddress, bool hasServed) => isAtListedAddress && !hasServed;
}
