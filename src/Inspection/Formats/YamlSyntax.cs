using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Coordination.Inspection.Formats;

/// <summary>Checks YAML. It adds two rules that the parser leaves to its callers: keys are unique, and aliases have
/// anchors.</summary>
internal sealed class YamlSyntax
{
    // The parser's time for each token grows with the depth.
    private const int MaxDepth = 100;

    private readonly Stack<Collection> _open = new();
    private readonly HashSet<AnchorName> _anchors = [];
    private bool _hasCollection;

    private YamlSyntax()
    {
    }

    /// <param name="text">Any number of documents.</param>
    /// <param name="hasCollection">Whether the text has a mapping or a sequence.</param>
    /// <returns>Null if the text is valid.</returns>
    public static SyntaxError? Check(string text, out bool hasCollection)
    {
        var syntax = new YamlSyntax();
        var error = syntax.Read(text);
        hasCollection = syntax._hasCollection;
        return error;
    }

    private SyntaxError? Read(string text)
    {
        var parser = new Parser(new StringReader(text));
        try
        {
            // A character begins at most a few nodes. The limit ends a parser that no longer advances.
            for (long events = 0; events < 8L * text.Length + 16; events++)
            {
                if (!parser.MoveNext())
                    return null;
                if (Visit(parser.Current!) is { } cause)
                    return new SyntaxError(parser.Current!.Start.Line, cause);
            }
        }
        catch (YamlException e)
        {
            // The cause of a missing quotation mark or colon is where the scalar begins.
            bool isUnfinished = e.Message.Contains("quoted scalar", StringComparison.Ordinal)
                || e.Message.Contains("simple key", StringComparison.Ordinal);
            return new SyntaxError((isUnfinished ? e.Start : e.End).Line, e.Message);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException)
        {
            // The parser throws these for some unfinished collections and invalid tags.
        }
        return new SyntaxError(parser.Current?.End.Line ?? 1, "The text from here on is incomplete or not YAML.");
    }

    private string? Visit(ParsingEvent found)
    {
        switch (found)
        {
            case DocumentStart:
                _anchors.Clear();
                return null;
            case MappingEnd or SequenceEnd:
                _open.TryPop(out _);
                return null;
            case AnchorAlias alias when !_anchors.Contains(alias.Value):
                return $"The alias *{alias.Value} has no anchor.";
            case not (NodeEvent or AnchorAlias):
                return null;
        }
        if (found is NodeEvent { Anchor.IsEmpty: false } node)
            _anchors.Add(node.Anchor);
        if (_open.TryPeek(out var parent) && parent.Keys is { } keys && parent.Nodes++ % 2 == 0
            && found is Scalar { Value: not "<<" } key && !keys.Add(key.Value))
        {
            return $"The key '{key.Value}' occurs twice.";
        }
        if (found is not (MappingStart or SequenceStart))
            return null;
        _hasCollection = true;
        _open.Push(new Collection(found is MappingStart ? [] : null));
        return _open.Count > MaxDepth ? $"The data has more than {MaxDepth} levels, which this check does not read." : null;
    }

    private sealed class Collection(HashSet<string>? keys)
    {
        /// <summary>The keys of a mapping so far; null for a sequence.</summary>
        public HashSet<string>? Keys => keys;

        public int Nodes { get; set; }
    }
}
