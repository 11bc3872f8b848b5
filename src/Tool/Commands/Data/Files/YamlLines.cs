using System.Text.RegularExpressions;

namespace Coordination.Tool.Commands.Data.Files;

/// <summary>Replaces tabs in the indentation of a YAML file, which YAML forbids, by spaces.</summary>
internal sealed partial class YamlLines(TextReader file) : TextReader
{
    private const string Indentation = "  ";

    private string _line = "";
    private int _position;
    private int _number;

    // In block text that is indented by tabs, only the tabs of its first line are indentation. -1: that line is still to come.
    private int? _blockTabs;
    private int _headerTabs;

    public override int Peek() => _position < _line.Length || ReadNext() ? _line[_position] : -1;

    public override int Read() => _position < _line.Length || ReadNext() ? _line[_position++] : -1;

    private bool ReadNext()
    {
        if (file.ReadLine() is not { } line)
            return false;
        _number++;
        // The parser would take it for the end of the file.
        if (line.Contains('\0'))
            throw new FileSyntaxException(_number, "the file contains a null character. If it is UTF-16, save it as UTF-8");
        _line = ReplaceTabs(line) + "\n";
        _position = 0;
        return true;
    }

    private string ReplaceTabs(string line)
    {
        int tabs = line.Length - line.AsSpan().TrimStart('\t').Length;
        if (_blockTabs is { } blockTabs && !string.IsNullOrWhiteSpace(line))
        {
            if (blockTabs < 0 && tabs > _headerTabs)
                _blockTabs = tabs;
            else if (tabs < blockTabs || tabs <= _headerTabs)
                _blockTabs = null;
        }
        int replaced = _blockTabs is > 0 ? Math.Min(tabs, _blockTabs.Value) : tabs;
        if (_blockTabs is null && BlockHeader().IsMatch(line))
            (_blockTabs, _headerTabs) = (-1, tabs);
        return replaced == 0 ? line : string.Concat(Enumerable.Repeat(Indentation, replaced)) + line[replaced..];
    }

    [GeneratedRegex(@"(:|-)\s+[|>][-+0-9]*\s*(#.*)?$")]
    private static partial Regex BlockHeader();
}
