namespace Coordination.Inspection.Trees;

/// <summary>Counts the znodes that an operation leaves out, and keeps the first one as an example.</summary>
internal class SkippedZnodes
{
    public string First { get; private set; } = "";

    public long Count { get; private set; }

    public void Add(string path)
    {
        if (Count++ == 0)
            First = path;
    }
}
