using Coordination.Engine.Tree;

namespace Coordination.Compatibility.Tests.Moving.Models;

/// <summary>Changes a <see cref="ModelServer"/> at random.</summary>
internal sealed class RandomChanges(ModelServer server, Random random)
{
    private const int MaxZnodes = 40;

    // Some are prefixes of others, or sort before a slash.
    private static readonly string[] s_names = ["a", "a-", "a-b", "a!", "b", "é"];

    private long _lastSession = 0x1000_0000_0000_0000;

    public bool MayCloseSessions { get; set; } = true;

    public void Change()
    {
        string[] own = [.. server.Znodes.Keys.Where(static path => !path.StartsWith("/zookeeper", StringComparison.Ordinal))];
        string any = own[random.Next(own.Length)];
        string[] leaves = [.. own.Where(path => path != "/" && !own.Any(other => ModelServer.ParentOf(other) == path && other != "/"))];
        string? leaf = leaves.Length == 0 ? null : leaves[random.Next(leaves.Length)];
        long[] sessions = [.. server.Sessions.Keys];
        switch (random.Next(12))
        {
            case 0:
                server.OpenSession(++_lastSession, random.Next(4000, 40_000));
                break;
            case 1 when MayCloseSessions && sessions.Length > 2:
                server.CloseSession(sessions[random.Next(sessions.Length)]);
                break;
            case 2:
                server.SetData(any, random.Next(8) == 0 ? null : $"{random.Next()}");
                break;
            case 3:
                server.SetAcl(any, random.Next(3) == 0 ? null : $"10.0.0.{random.Next(256)}");
                break;
            case 4:
                server.Fail();
                server.FailMulti(any);
                break;
            case 5 when FindNewPath(own) is { } created:
                server.Multi(created, any, leaf == ModelServer.ParentOf(created) || leaf == any ? null : leaf);
                break;
            case 6 or 7 when leaf is not null:
                server.Delete(leaf, isContainer: random.Next(2) == 0);
                break;
            default:
                if (own.Length < MaxZnodes && FindNewPath(own) is { } path)
                {
                    long owner = random.Next(4) switch
                    {
                        0 when sessions.Length > 0 => sessions[random.Next(sessions.Length)],
                        1 => EphemeralType.Container,
                        2 => EphemeralType.OfTimeToLive(random.Next(1, int.MaxValue)),
                        _ => 0,
                    };
                    string? acl = random.Next(3) == 0 ? $"10.1.0.{random.Next(256)}" : null;
                    server.Create(path, random.Next(8) == 0 ? null : path, acl, owner);
                }
                break;
        }
    }

    private string? FindNewPath(string[] existing)
    {
        string[] parents = [.. existing.Where(path => EphemeralType.SessionOf(server.Znodes[path].Owner) == 0)];
        string parent = parents[random.Next(parents.Length)];
        string path = (parent == "/" ? "/" : parent + "/") + s_names[random.Next(s_names.Length)];
        return server.Znodes.ContainsKey(path) ? null : path;
    }
}
