namespace Coordination.Cluster.Tests.Disks;

/// <summary>Replays a <see cref="DiskTrace"/>, and writes what a power failure can leave at any point of it.</summary>
/// <remarks>Each unflushed sector is old or new, and unflushed lengths and names can be lost. Only the flush of its folder makes a
/// name durable. A rename is atomic, and the changes of one name keep their order. Nothing else is ordered.</remarks>
internal sealed class TearingDisk
{
    // With even odds for each sector, hardly any unflushed commit would survive, or lack only one sector.
    private static readonly double[] s_chances = [0, 0.5, 0.95, 1];

    private readonly Node _root = new(null);
    private readonly Dictionary<Entry, Node> _entries = [];
    private readonly List<NameChange> _changes = [];

    /// <summary>Returns a disk on which the content of a real folder is durable.</summary>
    public static TearingDisk Of(string folder)
    {
        var disk = new TearingDisk();
        CallsOf(folder).ForEach(disk.Apply);
        return disk;
    }

    /// <summary>Returns calls that create the content of a real folder durably.</summary>
    public static List<DiskCall> CallsOf(string folder)
    {
        var calls = new List<DiskCall>();
        foreach (string path in Directory.GetFileSystemEntries(folder, "*", SearchOption.AllDirectories).Order())
        {
            string name = Path.GetRelativePath(folder, path);
            calls.Add(new DiskCall(File.Exists(path) ? CallKind.CreateFile : CallKind.CreateFolder, name));
            if (File.Exists(path))
                calls.Add(new DiskCall(CallKind.Write, name, 0, File.ReadAllBytes(path)));
            calls.Add(new DiskCall(CallKind.Flush, name));
            calls.Add(new DiskCall(CallKind.Flush, Path.GetDirectoryName(name)!));
        }
        return calls;
    }

    public void Apply(DiskCall call)
    {
        switch (call.Kind)
        {
            case CallKind.CreateFile when !_entries.ContainsKey(EntryOf(call.Path)):
                Add(new NameChange(new Node(new TearingFile()), null, EntryOf(call.Path)));
                break;
            case CallKind.CreateFolder when call.Path.Length > 0:
                Add(new NameChange(new Node(null), null, EntryOf(call.Path)));
                break;
            case CallKind.Rename:
                Add(new NameChange(Find(call.Path), EntryOf(call.Path), EntryOf(call.Text)));
                break;
            case CallKind.Delete:
                Add(new NameChange(Find(call.Path), EntryOf(call.Path), null));
                break;
            case CallKind.Write or CallKind.Resize:
                Find(call.Path).Content!.Change(call);
                break;
            case CallKind.Flush:
                Flush(Find(call.Path));
                break;
        }
    }

    /// <summary>Replaces a real folder by what survives a power failure now. The disk itself does not change.</summary>
    /// <param name="folder">The real folder.</param>
    /// <param name="random">Chooses what survives.</param>
    /// <param name="chance">The probability that anything unflushed survives; null for a random one for each file.</param>
    public void WriteRemains(string folder, Random random, double? chance = null)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        var entries = new Dictionary<Entry, Node>();
        foreach (var change in ChooseChanges(random, chance ?? 0.5))
            change.ApplyTo(entries);
        Write(_root, folder);

        void Write(Node node, string path)
        {
            if (node.Content is { } content)
            {
                File.WriteAllBytes(path, content.Tear(random, chance ?? s_chances[random.Next(s_chances.Length)]));
                return;
            }
            Directory.CreateDirectory(path);
            foreach (var (entry, child) in entries.Where(each => each.Key.Folder == node))
                Write(child, Path.Combine(path, entry.Name));
        }
    }

    // From the last change to the first, because one that survives needs earlier ones.
    private Stack<NameChange> ChooseChanges(Random random, double chance)
    {
        var chosen = new Stack<NameChange>();
        var neededNames = new HashSet<Entry>();
        var neededFolders = new HashSet<Node>();
        foreach (var change in Enumerable.Reverse(_changes))
        {
            bool createsNeededFolder = change.From is null && neededFolders.Contains(change.Node);
            bool isLucky = random.NextDouble() < chance;
            if (!(change.IsFlushed || isLucky || createsNeededFolder || neededNames.Overlaps(change.Entries)))
                continue;
            chosen.Push(change);
            neededNames.UnionWith(change.Entries);
            // A rename would not be atomic if it could move a file into a folder that is lost.
            if (createsNeededFolder || (change is { From: { } from, To: { } to } && from.Folder != to.Folder))
                neededFolders.Add(change.To!.Folder);
        }
        return chosen;
    }

    private void Add(NameChange change)
    {
        change.ApplyTo(_entries);
        _changes.Add(change);
    }

    private void Flush(Node node)
    {
        if (node.Content is { } content)
            content.Flush();
        else
            _changes.ForEach(change => change.IsFlushed |= change.Entries.Any(entry => entry.Folder == node));
    }

    private Node Find(string path) => path.Length == 0 ? _root : _entries[EntryOf(path)];

    private Entry EntryOf(string path) => new(Find(Path.GetDirectoryName(path)!), Path.GetFileName(path));

    private sealed class Node(TearingFile? content)
    {
        /// <summary>Null for a folder.</summary>
        public TearingFile? Content => content;
    }

    private sealed record Entry(Node Folder, string Name);

    private sealed record NameChange(Node Node, Entry? From, Entry? To)
    {
        public Entry[] Entries { get; } = [.. new[] { From, To }.OfType<Entry>()];

        public bool IsFlushed { get; set; }

        public void ApplyTo(Dictionary<Entry, Node> entries)
        {
            if (From is not null)
                entries.Remove(From);
            if (To is not null)
                entries[To] = Node;
        }
    }
}
