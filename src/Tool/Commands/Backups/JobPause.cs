using System.Text;
using System.Text.Json;
using Coordination.Client.Recipes;
using Coordination.Engine.Checkpoint;
using Coordination.Engine.Tree;
using Coordination.Protocol;

namespace Coordination.Tool.Commands.Backups;

/// <summary>Pauses the jobs in the data of a restore, so that no instance can start a tick before an operator has looked.</summary>
/// <param name="jobs">The paths of the jobs. Their owner updates them before each call of <see cref="Add"/>.</param>
internal sealed class JobPause(IReadOnlySet<string> jobs)
{
    private const string ControlSuffix = $"/{JobZnodes.ControlName}";
    private const string RecordSuffix = $"/{JobZnodes.RecordName}";

    // By their paths; null for a znode with that name and other data.
    private readonly Dictionary<string, JobControl?> _controls = [];
    // The ACLs of controls and records, which grant reading only to the readers of their job.
    private readonly Dictionary<string, byte[]> _acls = [];
    private readonly Dictionary<string, int> _createdChildren = [];

    /// <summary>How many znodes <see cref="Complete"/> has added.</summary>
    public int Created { get; private set; }

    public void Add(IEnumerable<ZnodeChange> znodes)
    {
        foreach (var znode in znodes)
        {
            string path = Encoding.UTF8.GetString(znode.Path.Span);
            if (znode.CreatedChildrenSet && jobs.Contains(path))
                _createdChildren[path] = znode.CreatedChildren;
            if (znode.Kind == ZnodeChangeKind.Delete)
            {
                _controls.Remove(path);
                _acls.Remove(path);
                continue;
            }
            bool isControl = path.EndsWith(ControlSuffix, StringComparison.Ordinal);
            if (znode.AclSet && (isControl || path.EndsWith(RecordSuffix, StringComparison.Ordinal)))
                _acls[path] = znode.Acl.ToArray();
            if (znode.DataSet && isControl)
                _controls[path] = JobControl.TryParse(znode.Data.GetValueOrDefault().Span);
        }
    }

    /// <summary>Returns the changes that replace or create the controls, as <c>job pause</c> does.</summary>
    public List<ZnodeChange> Complete(long zxid, DateTimeOffset now)
    {
        var changes = new List<ZnodeChange>();
        foreach (string job in jobs.Where(static job => job != "/"))
        {
            string path = job + ControlSuffix;
            // No instance runs a job whose control is damaged.
            if (_controls.GetValueOrDefault(path, JobControl.None) is not { IsPaused: false } control)
                continue;
            byte[]? acl = _acls.GetValueOrDefault(path) ?? _acls.GetValueOrDefault(job + RecordSuffix);
            Created += _controls.ContainsKey(path) ? 0 : 1;
            changes.Add(new ZnodeChange
            {
                Path = Encoding.UTF8.GetBytes(job),
                Kind = ZnodeChangeKind.Patch,
                PzxidSet = true,
                Pzxid = zxid,
                CreatedChildrenSet = true,
                CreatedChildren = unchecked(_createdChildren.GetValueOrDefault(job) + 1),
            });
            changes.Add(new ZnodeChange
            {
                Path = Encoding.UTF8.GetBytes(path),
                Kind = ZnodeChangeKind.Put,
                DataSet = true,
                Data = JsonSerializer.SerializeToUtf8Bytes(control with { IsPaused = true }, SchedulingJson.Default.JobControl),
                AclSet = true,
                Acl = acl ?? AclTable.Encode([Acl.ReadOnly]),
                PzxidSet = true,
                CreatedChildrenSet = true,
                Czxid = zxid,
                Mzxid = zxid,
                Pzxid = zxid,
                Ctime = now.ToUnixTimeMilliseconds(),
                Mtime = now.ToUnixTimeMilliseconds(),
            });
        }
        return changes;
    }
}
