using System.Text;
using StreamHouse.Cli.Shell;
using StreamHouse.PlainText;
using StreamHouse.Records.Json;

namespace StreamHouse.Cli.Producing;

/// <summary>Splits a line or argument into key and value.</summary>
/// <param name="key">The key of all records, or null.</param>
/// <param name="separator">The text between key and value, or null.</param>
/// <param name="nullText">A key or value equal to this text becomes null. Null turns this off.</param>
internal sealed class RecordSplitter(string? key, string? separator, string? nullText)
{
    private readonly byte[]? _key = key is null ? null : Encoding.UTF8.GetBytes(key);
    private readonly byte[]? _separator = separator is null ? null : Encoding.UTF8.GetBytes(OptionValues.Separator(separator)!);
    private readonly byte[] _literal = Encoding.UTF8.GetBytes(separator ?? "");
    private readonly byte[]? _null = nullText is null ? null : Encoding.UTF8.GetBytes(nullText);

    /// <summary>Whether a line holds nothing: no text, no separator, and not the text of null.</summary>
    public bool IsBlank(ReadOnlyMemory<byte> line) =>
        TextInput.IsBlank(line.Span) && (_separator is null ? OrNull(line) is not null : line.Span.IndexOf(_separator) < 0);

    /// <summary>Splits one line.</summary>
    /// <exception cref="CommandException">The line has no separator.</exception>
    public IncomingRecord Split(ReadOnlyMemory<byte> line, long lineNumber)
    {
        if (_separator is null)
        {
            return new IncomingRecord(null, _key is null ? default(ReadOnlyMemory<byte>?) : _key, OrNull(line), null, []);
        }
        // A file can also have the two characters of \t as its separator.
        byte[] used = line.Span.IndexOf(_separator) >= 0 ? _separator : _literal;
        return line.Span.IndexOf(used) is >= 0 and var at
            ? new IncomingRecord(null, OrNull(line[..at]), OrNull(line[(at + used.Length)..]), null, [])
            : throw new CommandException(
                ExitCode.Usage, $"Record {lineNumber} does not contain the separator '{Encoding.UTF8.GetString(_literal)}'.",
                "The records before it were sent. Correct it, or choose another --key-separator.");
    }

    private ReadOnlyMemory<byte>? OrNull(ReadOnlyMemory<byte> bytes) =>
        _null is { } text && bytes.Span.SequenceEqual(text) ? default(ReadOnlyMemory<byte>?) : bytes;
}
