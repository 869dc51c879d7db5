using System.Text.RegularExpressions;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace StreamHouse.ApplyFiles;

/// <summary>Builds the tree of a YAML text. The library's own tree has no limits for aliases.</summary>
internal sealed partial class YamlTree
{
    private readonly Dictionary<AnchorName, FileNode> _anchors = [];
    private readonly Parser _parser;
    private readonly string _text;
    private int _values;

    private YamlTree(string text, TextReader reader) => (_text, _parser) = (text, new Parser(reader));

    private int Line => (int)(_parser.Current?.Start.Line ?? 1);

    /// <exception cref="FileMistake">The text is not one YAML document.</exception>
    public static FileNode Read(string text)
    {
        using StringReader reader = new(text);
        YamlTree tree = new(text, reader);
        try
        {
            return tree.ReadDocuments();
        }
        catch (YamlException e)
        {
            // Some errors of the library have no place.
            throw e.End.Index == 0
                ? Explain(text, tree.Line, int.MaxValue, e.Message)
                : Explain(text, (int)e.Start.Line, (int)e.End.Line + 1, e.Message);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or OverflowException)
        {
            // The library fails like this on some open brackets and escapes.
            throw Explain(text, tree.Line, tree.Line + 1, "Check the brackets and the quotes from here on.");
        }
    }

    private static FileMistake Explain(string text, int first, int last, string cause)
    {
        int number = 0;
        foreach (Range range in text.AsSpan().Split('\n'))
        {
            if (++number >= first - 1 && number <= last && FindSlip(text.AsSpan(range).Trim(' ')) is { } slip)
            {
                return new FileMistake(number, slip);
            }
        }
        return new FileMistake(first, $"This is not valid YAML. {cause}");
    }

    private static string? FindSlip(ReadOnlySpan<char> line) => line switch
    {
        _ when line.TrimStart(" \t") is [] or ['#', ..] => null,
        ['\t', ..] => "The line is indented with a tab. YAML needs spaces.",
        ['`', '`', '`', ..] => "The line is a fence of Markdown. Remove it.",
        _ when BareStar().IsMatch(line) => "A * begins an alias in YAML. Put it in quotes: \"*\".",
        _ => OddSpaces.FindInLayout(line.ToString()),
    };

    [GeneratedRegex(@"[ \[,]\* ?(?:[,\]}]|\z)")]
    private static partial Regex BareStar();

    private FileNode ReadDocuments()
    {
        FileNode? root = null;
        _parser.Consume<StreamStart>();
        while (_parser.TryConsume<DocumentStart>(out _))
        {
            FileNode document = ReadNode(depth: 1);
            _parser.Consume<DocumentEnd>();
            if (document is not TextNode { IsNull: true })
            {
                root = root is null ? document : throw new FileMistake(document.Line, "A second document begins here. Join both into one.");
            }
        }
        return root ?? throw new FileMistake(1, "The file is empty. Write {} for a file that declares nothing.");
    }

    private FileNode ReadNode(int depth)
    {
        if (_parser.TryConsume<AnchorAlias>(out AnchorAlias? alias))
        {
            return _anchors.GetValueOrDefault(alias.Value)
                ?? throw new FileMistake((int)alias.Start.Line, $"The alias *{alias.Value} names no anchor that ends above it.");
        }
        NodeEvent start = _parser.Consume<NodeEvent>();
        int line = (int)start.Start.Line;
        if (!start.Tag.IsEmpty && start.Tag.Value != "tag:yaml.org,2002:str")
        {
            throw new FileMistake(line, $"The tag {start.Tag} has no meaning here. Remove it, or put the value in quotes.");
        }
        if (start is Scalar { Style: ScalarStyle.Plain } plain)
        {
            RefuseOddLayout(plain);
        }
        FileNode node = start switch
        {
            Scalar scalar => new TextNode(line, scalar.Value, isQuoted: scalar.Style != ScalarStyle.Plain || !scalar.Tag.IsEmpty),
            _ when depth > FileNode.DepthMax => throw FileNode.TooDeep(line),
            SequenceStart => ReadList(line, depth),
            _ => ReadMap(line, depth),
        };
        if (!start.Anchor.IsEmpty)
        {
            _anchors[start.Anchor] = node;
        }
        return node;
    }

    // YAML takes an odd space for a letter. So a line that is indented with it becomes a part of the value above, or a key of its own.
    private void RefuseOddLayout(Scalar plain)
    {
        if (OddSpaces.Find(plain.Value) is null)
        {
            return;
        }
        foreach ((int index, string line) in _text[(int)plain.Start.Index..(int)plain.End.Index].Split('\n').Index())
        {
            if (OddSpaces.FindInLayout(line) is { } slip)
            {
                throw new FileMistake((int)plain.Start.Line + index, slip);
            }
        }
    }

    private ListNode ReadList(int line, int depth)
    {
        ListNode list = new(line);
        while (!_parser.TryConsume<SequenceEnd>(out _))
        {
            FileNode.RequireFew(++_values, Line);
            list.Add(ReadNode(depth + 1));
        }
        return list;
    }

    private MapNode ReadMap(int line, int depth)
    {
        MapNode map = new(line);
        Field? merge = null;
        while (!_parser.TryConsume<MappingEnd>(out _))
        {
            int keyLine = Line;
            FileNode.RequireFew(++_values, keyLine);
            TextNode key = ReadNode(depth + 1) as TextNode
                ?? throw new FileMistake(keyLine, "A key must be text. A template's {{ }} must be filled in first.");
            Field field = new(key.Text, keyLine, ReadNode(depth + 1));
            if (key is { Text: "<<", IsQuoted: false })
            {
                merge = merge is null ? field : throw new FileMistake(keyLine, "The key << stands here twice. Give it a list, such as [*a, *b].");
            }
            else
            {
                map.Add(field);
            }
        }
        if (merge is not null)
        {
            Merge(map, merge);
        }
        return map;
    }

    private void Merge(MapNode map, Field merge)
    {
        foreach (FileNode source in (merge.Value as ListNode)?.Items ?? [merge.Value])
        {
            MapNode defaults = source as MapNode ?? throw new FileMistake(merge.Line, "The key << needs an alias of keys and values.");
            _values += defaults.Fields.Count();
            FileNode.RequireFew(_values, merge.Line);
            map.Merge(defaults);
        }
    }
}
