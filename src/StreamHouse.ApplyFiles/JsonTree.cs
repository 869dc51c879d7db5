using System.Text;
using System.Text.Json;
using StreamHouse.PlainText;

namespace StreamHouse.ApplyFiles;

/// <summary>Builds the tree of a JSON text. It allows comments and trailing commas, as the server's settings do.</summary>
internal ref struct JsonTree
{
    private readonly byte[] _bytes;
    private Utf8JsonReader _reader;
    private int _line = 1;
    private int _counted;
    private int _values;

    private JsonTree(string text)
    {
        _bytes = Encoding.UTF8.GetBytes(text);
        _reader = new(_bytes, new JsonReaderOptions
        {
            AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = FileNode.DepthMax,
        });
    }

    /// <exception cref="FileMistake">The text is not one JSON document.</exception>
    public static FileNode Read(string text)
    {
        JsonTree tree = new(text);
        try
        {
            tree.Next();
            FileNode root = tree.ReadNode();

            // This read fails if more follows.
            tree._reader.Read();
            return root;
        }
        catch (JsonException e)
        {
            int line = JsonText.LineOf(e);
            string? slip = OddSpaces.FindInLayout(text.Split('\n').ElementAtOrDefault(line - 1) ?? "");
            throw new FileMistake(line, slip ?? $"This is not valid JSON. {JsonText.Explain(e)}");
        }
        catch (InvalidOperationException)
        {
            throw new FileMistake(tree._line, "This is not valid JSON. A text has half of a surrogate pair.");
        }
    }

    private JsonTokenType Next()
    {
        _reader.Read();
        int start = (int)_reader.TokenStartIndex;
        _line += _bytes.AsSpan(_counted..start).Count((byte)'\n');
        _counted = start;
        return _reader.TokenType;
    }

    private FileNode ReadNode() => _reader.TokenType switch
    {
        JsonTokenType.StartObject => ReadMap(),
        JsonTokenType.StartArray => ReadList(),
        JsonTokenType.String => new TextNode(_line, _reader.GetString()!, isQuoted: true),
        _ => new TextNode(_line, Encoding.UTF8.GetString(_reader.ValueSpan), isQuoted: false),
    };

    private ListNode ReadList()
    {
        ListNode list = new(_line);
        while (Next() != JsonTokenType.EndArray)
        {
            FileNode.RequireFew(++_values, _line);
            list.Add(ReadNode());
        }
        return list;
    }

    private MapNode ReadMap()
    {
        MapNode map = new(_line);
        while (Next() != JsonTokenType.EndObject)
        {
            (string key, int line) = (_reader.GetString()!, _line);
            Next();
            FileNode.RequireFew(++_values, line);
            map.Add(new Field(key, line, ReadNode()));
        }
        return map;
    }
}
