using Coordination.Client;
using Coordination.Inspection.Copying;
using Coordination.Inspection.Trees;
using Coordination.Protocol;
using Coordination.Tool.Connecting;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Asks the server whether it accepts the ACLs and the largest znode of a file, which depends on its settings.</summary>
/// <remarks>It sends writes to a znode that does not exist. A server checks their length and their ACL before the path.</remarks>
internal sealed class ServerCheck
{
    private readonly Dictionary<Identity, (Acl Entry, int Line)> _identities = [];
    private readonly string _missingPath = $"/{Guid.NewGuid():N}";
    private (string Path, int Length, int Line) _largest = ("", 0, 0);

    public void Add(ZnodeContent znode, int line)
    {
        foreach (var entry in znode.Acl.Where(static entry => entry.Identity != Identity.Anyone))
            _identities.TryAdd(entry.Identity, (entry, line));
        if (znode.Data.Length > _largest.Length)
            _largest = (znode.Path, znode.Data.Length, line);
    }

    /// <summary>Finds the first thing that the server rejects; null if there is none.</summary>
    public async Task<(int Line, string Cause)?> FindProblemAsync(ICoordinationClient client, CancellationToken cancellationToken)
    {
        var answers = ReadAhead.SelectAsync(_identities.Values, used => AcceptsAsync(client, used.Entry, cancellationToken));
        await foreach (var ((entry, line), isAccepted) in answers)
        {
            if (!isAccepted)
                return (line, $"the server rejects the ACL entry '{AclText.Format(entry)}': its scheme or its id is invalid");
        }
        if (_largest.Length <= RequestLimit.Default || await AcceptsAsync(client, _largest.Length, cancellationToken))
            return null;
        return (_largest.Line,
            $"the server closes the connection at the {_largest.Length} bytes of {_largest.Path}; raise its jute.maxbuffer");
    }

    private async Task<bool> AcceptsAsync(ICoordinationClient client, Acl entry, CancellationToken cancellationToken)
    {
        try
        {
            await client.SetAclAsync(_missingPath, [entry], cancellationToken: cancellationToken);
            return true;
        }
        catch (CoordinationException exception)
            when (exception is NoNodeException or ReadOnlyServerException || exception.Code == ErrorCode.InvalidAcl)
        {
            return exception.Code != ErrorCode.InvalidAcl;
        }
    }

    private async Task<bool> AcceptsAsync(ICoordinationClient client, int length, CancellationToken cancellationToken)
    {
        try
        {
            await client.SetDataAsync(_missingPath, new byte[length], cancellationToken: cancellationToken);
            return true;
        }
        catch (CoordinationException exception) when (exception is NoNodeException or ReadOnlyServerException)
        {
            return true;
        }
        catch (ConnectionLossException exception) when (exception.Outcome == RequestOutcome.Unknown)
        {
            return false;
        }
    }
}
