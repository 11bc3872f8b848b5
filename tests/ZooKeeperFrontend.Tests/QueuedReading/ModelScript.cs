using Coordination.ZooKeeperFrontend.Tests.Extensions;
using Coordination.ZooKeeperFrontend.Tests.Wire;
using static Coordination.ZooKeeperFrontend.Tests.QueuedReading.ModelZnode;

namespace Coordination.ZooKeeperFrontend.Tests.QueuedReading;

/// <summary>Random requests of one session, and every response and event that a sequential server sends for them.</summary>
internal sealed class ModelScript
{
    private readonly Random _random;
    private readonly string _root;
    private readonly string _wide;
    private readonly ModelTree _tree;
    private long _writeNumber;

    public ModelScript(string root, int seed, int requests)
    {
        (_random, _root, _wide) = (new Random(seed), root, $"{root}/wide");
        _tree = new ModelTree(root, (type, path) => Expected.Add(new(
            Frames.NotificationXid, ErrorCode.Ok, $"{(int)type} 3 {path}",
            static (ref reader) => $"{reader.ReadInt()} {reader.ReadInt()} {reader.ReadString()}")));
        Add(Frames.Create(Xid, root, []), ErrorCode.Ok);
        while (Requests.Count < requests)
        {
            int kind = _random.Next(200);
            if (kind < 80)
                AddWrite($"{root}/{_random.Next(6)}");
            else if (kind < 196)
                AddRead(_random.Next(8) switch { 0 => root, 1 => _wide, int leaf => $"{root}/{leaf - 2}" });
            else if (kind < 198)
                AddLargeMulti();
            else if (kind == 198)
                Add(Frames.Sync(Xid, root), ErrorCode.Ok);
            else
                AddMultiRead([.. Enumerable.Repeat(root, 600)], root);
        }
    }

    public List<byte[]> Requests { get; } = [];

    public List<Frame> Expected { get; } = [];

    private int Xid => Requests.Count;

    private void AddWrite(string path)
    {
        var znode = _tree.Znodes.GetValueOrDefault(path);
        var error = znode is null ? ErrorCode.NoNode : ErrorCode.Ok;
        // Few lengths, because data of the same length is overwritten in place.
        byte[] data = new byte[_random.Next(20) switch { 0 => 300_000, < 5 => 20_000, < 8 => 10_000, _ => 10 }];
        _random.NextBytes(data);
        switch (_random.Next(10))
        {
            case < 3:
                var mode = (CreateMode)_random.Next(2);
                if (znode is null)
                    _tree.Create(path, data, mode == CreateMode.Ephemeral);
                Add(Numbered(Frames.Create(Xid, path, data, mode)), znode is null ? ErrorCode.Ok : ErrorCode.NodeExists);
                break;
            case < 6:
                if (znode is not null)
                    _tree.SetData(path, data);
                Add(Numbered(Frames.SetData(Xid, path, data)), error, znode?.Stat, ReadStat);
                break;
            case 6:
                if (znode is not null)
                    _tree.Delete(path);
                Add(Numbered(Frames.Delete(Xid, path)), error);
                break;
            case 7:
                var (isReadable, entries) = (_random.Next(3) > 0, _random.Next(4) == 0 ? 1000 : 1);
                if (znode is not null)
                    (znode.IsReadable, znode.AclEntries, znode.Aversion) = (isReadable, entries, znode.Aversion + 1);
                Add(ReadFrames.SetAcl(Xid, path, isReadable, entries), error, znode?.Stat, ReadStat);
                break;
            case 8:
                if (znode is not null)
                {
                    _tree.SetData(_root, [1, 2, 3]);
                    _tree.Delete(path);
                }
                AddMulti(znode is null ? OperationCode.Error : OperationCode.SetData,
                    ([_root], MultiPart.SetData), ([path], MultiPart.Delete));
                break;
            default:
                Add(Frames.Multi(Xid, [path], MultiPart.GetData), ErrorCode.MarshallingError);
                break;
        }
    }

    // Is applied incrementally. The larger subtree is too large to be counted between writes.
    private void AddLargeMulti()
    {
        if (_tree.Znodes.TryGetValue(_wide, out var wide))
        {
            string[] paths = [.. ReadFrames.PathsBelow(_wide, wide.Children.Count), _wide];
            Array.ForEach(paths, _tree.Delete);
            AddMulti(OperationCode.Delete, (paths, MultiPart.Delete));
        }
        else
        {
            string[] paths = [_wide, .. ReadFrames.PathsBelow(_wide, _random.Next(2) == 0 ? 1100 : 2100)];
            Array.ForEach(paths, path => _tree.Create(path, [1]));
            AddMulti(OperationCode.Create, (paths, MultiPart.Create));
        }
    }

    private void AddMulti(OperationCode firstResult, params (string[], MultiPart)[] parts) => Add(
        Numbered(Frames.Multi(Xid, parts)), ErrorCode.Ok, $"{(int)firstResult}", static (ref reader) => $"{reader.ReadInt()}");

    private void AddRead(string path)
    {
        var znode = _tree.Znodes.GetValueOrDefault(path);
        var error = _tree.CheckRead(path);
        bool watch = _random.Next(2) == 0;
        switch (_random.Next(16))
        {
            case < 3:
                Watch(_tree.DataWatches, path, watch && error == ErrorCode.Ok);
                Add(Frames.GetData(Xid, path, watch), error, $"{znode?.Data} {znode?.Stat}",
                    static (ref reader) => $"{ReadData(ref reader)} {ReadStat(ref reader)}");
                break;
            case 3:
                Watch(_tree.DataWatches, path, watch && error != ErrorCode.NoAuth);
                Add(Frames.Exists(Xid, path, watch), error, znode?.Stat, ReadStat);
                break;
            case 4 or 5:
                Watch(_tree.ChildWatches, path, watch && error == ErrorCode.Ok);
                Add(Frames.GetChildren(Xid, path, watch), error, znode?.Names, ReadNames);
                break;
            case 6:
                Watch(_tree.ChildWatches, path, watch && error == ErrorCode.Ok);
                Add(ReadFrames.GetChildren2(Xid, path, watch), error, $"{znode?.Names} {znode?.Stat}",
                    static (ref reader) => $"{ReadNames(ref reader)} {ReadStat(ref reader)}");
                break;
            case 7:
                Add(ReadFrames.OfPath(Xid, OperationCode.GetAcl, path), znode is null ? error : ErrorCode.Ok,
                    $"{znode?.AclEntries} {znode?.Stat}", ReadAcl);
                break;
            case 8:
                var ephemerals = _tree.Znodes.Where(static pair => pair.Value.IsEphemeral).Select(static pair => pair.Key);
                Add(ReadFrames.OfPath(Xid, OperationCode.GetEphemerals, _root), ErrorCode.Ok,
                    string.Join(',', ephemerals.Order(StringComparer.Ordinal)), ReadNames);
                break;
            case 9:
                Add(ReadFrames.OfPath(Xid, OperationCode.GetAllChildrenNumber, path), error,
                    $"{(path == _root ? _tree.Znodes.Count - 1 : znode?.Children.Count)}",
                    static (ref reader) => $"{reader.ReadInt()}");
                break;
            case 10:
                Add(ExtensionFrames.ChildrenPage(Xid, path, "", 4, 0, -1), error,
                    $"{znode?.Children.Count} {string.Join(',', znode?.Children.Take(4) ?? [])}", ReadPage);
                break;
            case 11:
                AddMultiRead([path, $"{_root}/0"], _wide);
                break;
            case 12:
                Add(ReadFrames.CheckWatches(Xid, path, WatcherType.Data), ErrorOfWatch(_tree.DataWatches.Contains(path)));
                break;
            case 13:
                Add(Frames.RemoveWatches(Xid, path, (int)WatcherType.Children), ErrorOfWatch(_tree.ChildWatches.Remove(path)));
                break;
            case 14:
                Add(watch
                    ? Frames.AddWatch(Xid, _root, (int)AddWatchMode.PersistentRecursive)
                    : Frames.RemoveWatches(Xid, _root, (int)WatcherType.PersistentRecursive),
                    ErrorOfWatch(watch || _tree.HasRecursiveWatch));
                _tree.HasRecursiveWatch = watch;
                break;
            default:
                Expected.Add(new(watch ? Frames.PingXid : Xid, ErrorCode.Ok, null, null));
                Requests.Add(watch ? Frames.Ping() : Frames.Request(Xid, OperationCode.WhoAmI));
                break;
        }
    }

    private void AddMultiRead(string[] data, string children)
    {
        string[] results =
        [
            .. data.Select(path => ResultOf(path, static znode => $"{znode.Data} {znode.Stat}")),
            ResultOf(children, static znode => znode.Names),
        ];
        Add(ReadFrames.MultiRead(Xid, data, children), ErrorCode.Ok, string.Join(';', results), ReadResults);

        string ResultOf(string path, Func<ModelZnode, string> describe) =>
            _tree.CheckRead(path) is not ErrorCode.Ok and var error ? $"{error}" : describe(_tree.Znodes[path]);
    }

    private byte[] Numbered(byte[] write) =>
        _random.Next(3) == 0 ? ExtensionFrames.Once(++_writeNumber, _writeNumber, write) : write;

    private void Add(byte[] request, ErrorCode error, string? record = null, RecordReader<string>? read = null)
    {
        Expected.Add(error == ErrorCode.Ok ? new(Xid, error, record, read) : new(Xid, error, null, null));
        Requests.Add(request);
    }

    private static void Watch(HashSet<string> watches, string path, bool isSet)
    {
        if (isSet)
            watches.Add(path);
    }

    private static ErrorCode ErrorOfWatch(bool exists) => exists ? ErrorCode.Ok : ErrorCode.NoWatcher;

    private static string ReadAcl(ref JuteReader reader)
    {
        var acl = reader.ReadVector(static (ref entry) => (entry.ReadInt(), entry.ReadString(), entry.ReadString()));
        return $"{acl.Count} {ReadStat(ref reader)}";
    }

    private static string ReadPage(ref JuteReader reader)
    {
        var (_, total, _) = (reader.ReadLong(), reader.ReadInt(), reader.ReadBool());
        return $"{total} {string.Join(',', reader.ReadVector(static (ref child) => PageChild.Read(ref child, 0).Name))}";
    }

    private static string ReadResults(ref JuteReader reader)
    {
        var results = new List<string>();
        while (((OperationCode)reader.ReadInt(), reader.ReadBool(), reader.ReadInt()) is (var operation, false, _))
        {
            results.Add(operation switch
            {
                OperationCode.GetData => $"{ReadData(ref reader)} {ReadStat(ref reader)}",
                OperationCode.GetChildren => ReadNames(ref reader),
                _ => $"{(ErrorCode)reader.ReadInt()}",
            });
        }
        return string.Join(';', results);
    }

    /// <summary>An expected response or event, with its record as a text and the function that decodes it, if it is compared.
    /// </summary>
    internal sealed record Frame(int Xid, ErrorCode Error, string? Record, RecordReader<string>? Read);
}
