using Coordination.Tool.Output;

namespace Coordination.Tool.Commands.Operating;

/// <summary>A table whose rows belong to clients.</summary>
internal static class ClientTable
{
    /// <summary>Writes the rows with the names of their clients in a last column. That is left out if no client has a name, as
    /// with Apache ZooKeeper.</summary>
    public static void Write(string[] columns, List<(string[] Cells, string? ClientName)> rows)
    {
        bool hasNames = rows.Exists(static row => row.ClientName is not null);
        var table = new ConsoleTable(hasNames ? [.. columns, "CLIENT"] : columns);
        foreach (var (cells, name) in rows)
            table.Add(hasNames ? [.. cells, name ?? "-"] : cells);
        table.Write();
    }
}
