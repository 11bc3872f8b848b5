using Coordination.Inspection;
using Spectre.Console;

namespace Coordination.Tool.Output;

/// <summary>A table for people. In a pipe, its lines are never wrapped or cut.</summary>
internal sealed class ConsoleTable
{
    private const int PipeWidth = 100_000;

    private readonly Table _table = new Table().Border(TableBorder.None);

    public ConsoleTable(params ReadOnlySpan<string> columns)
    {
        for (int i = 0; i < columns.Length; i++)
        {
            string column = columns[i];
            bool isNumber = column.StartsWith('#');
            var header = new TableColumn(new Text(isNumber ? column[1..] : column, new Style(decoration: Decoration.Bold)))
            {
                Padding = new Padding(0, 0, i == columns.Length - 1 ? 0 : 2, 0),
                NoWrap = true,
                Alignment = isNumber ? Justify.Right : Justify.Left,
            };
            _table.AddColumn(header);
        }
    }

    public void Add(params ReadOnlySpan<string> cells)
    {
        var row = new Text[cells.Length];
        for (int i = 0; i < cells.Length; i++)
            row[i] = new Text(Printable.Line(cells[i]));
        _table.AddRow(row);
    }

    public void Write()
    {
        if (StandardOutput.IsTerminal)
        {
            AnsiConsole.Write(_table);
            return;
        }
        using var text = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings
        {
            Ansi = AnsiSupport.No,
            ColorSystem = ColorSystemSupport.NoColors,
            Interactive = InteractionSupport.No,
            Out = new AnsiConsoleOutput(text),
        });
        console.Profile.Width = PipeWidth;
        console.Write(_table);
        using var output = StandardOutput.OpenText();
        foreach (var line in text.ToString().AsSpan().TrimEnd().EnumerateLines())
            output.WriteLine(line.TrimEnd());
    }
}
