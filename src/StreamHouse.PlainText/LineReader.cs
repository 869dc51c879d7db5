using System.Text;

namespace StreamHouse.PlainText;

/// <summary>Splits a stream into lines of UTF-8, by the rules of <see cref="TextInput"/>. It holds one line, until the next read.</summary>
/// <param name="input">The stream, read from its current position.</param>
/// <param name="lineBytesMax">Size of the longest line, in bytes.</param>
/// <param name="isRaw">Decodes nothing, and ends lines only at LF or CR LF.</param>
internal sealed class LineReader(Stream input, int lineBytesMax = LineReader.DefaultLineBytesMax, bool isRaw = false)
{
    /// <summary>The size of the largest record that a server can be configured to accept.</summary>
    public const int DefaultLineBytesMax = 32 << 20;

    private const int ReadBytes = 64 << 10;

    // The reader's buffer is larger than a pipe's. After filling it, the reader would wait for more.
    private readonly StreamReader? _text = isRaw ? null : TextInput.Open(input, 2 * ReadBytes);
    private readonly char[] _chars = new char[ReadBytes / 2];
    private readonly Encoder _encoder = Encoding.UTF8.GetEncoder();
    private byte[] _buffer = [];
    private int _start, _searched, _end;
    private bool _isAtEnd, _isAfterCr;

    /// <summary>The line without its end.</summary>
    public ReadOnlyMemory<byte> Current { get; private set; }

    /// <summary>Number of the <see cref="Current"/> line, from 1.</summary>
    public long LineNumber { get; private set; }

    /// <summary>Reads the next line. Returns false at the end. The last line needs no line end.</summary>
    /// <exception cref="InvalidDataException">A line is too long, or is not text.</exception>
    public ValueTask<bool> ReadAsync(CancellationToken ct) => TryTake() ? new(true) : FillAndTakeAsync(ct);

    /// <summary>Reads the next line as a string. Returns null at the end.</summary>
    public async Task<string?> ReadTextAsync(CancellationToken ct) =>
        await ReadAsync(ct).ConfigureAwait(false) ? Encoding.UTF8.GetString(Current.Span) : null;

    private bool TryTake()
    {
        // The LF of a CR LF can arrive with the next read.
        if (_isAfterCr && _start < _end)
        {
            _isAfterCr = false;
            _searched = _start += _buffer[_start] == '\n' ? 1 : 0;
        }
        int found = _buffer.AsSpan(_searched.._end).IndexOfAny((byte)'\n', (byte)(isRaw ? '\n' : '\r'));
        _searched = found < 0 ? _end : _searched + found;
        if (_searched - _start > lineBytesMax)
        {
            throw new InvalidDataException($"Line {LineNumber + 1} is longer than {lineBytesMax} bytes.");
        }
        if (found < 0 && (!_isAtEnd || _start == _end))
        {
            return false;
        }
        ReadOnlyMemory<byte> line = _buffer.AsMemory(_start.._searched);
        _isAfterCr = found >= 0 && _buffer[_searched++] == '\r';
        _start = _searched;
        LineNumber++;
        Current = isRaw ? (found >= 0 && line.Span.EndsWith((byte)'\r') ? line[..^1] : line)
            : TextInput.IsText(line.Span) ? TextInput.WithoutMark(line)
            : throw TextInput.NoText(LineNumber);
        return true;
    }

    private async ValueTask<bool> FillAndTakeAsync(CancellationToken ct)
    {
        while (!_isAtEnd)
        {
            // Reading from a terminal cannot be cancelled, so stop waiting for it instead.
            ct.ThrowIfCancellationRequested();
            await FillAsync().WaitAsync(ct).ConfigureAwait(false);
            if (TryTake())
            {
                return true;
            }
        }
        return false;
    }

    private async Task FillAsync()
    {
        Memory<byte> free = MakeRoom();
        if (_text is null)
        {
            int bytes = await input.ReadAsync(free[..ReadBytes]).ConfigureAwait(false);
            _isAtEnd = bytes == 0;
            _end += bytes;
            return;
        }
        int chars = await _text.ReadAsync(_chars.AsMemory()).ConfigureAwait(false);
        _isAtEnd = chars == 0;
        TextInput.MarkDamage(_text, _chars.AsSpan(0, chars));
        _end += _encoder.GetBytes(_chars.AsSpan(0, chars), free.Span, flush: _isAtEnd);
    }

    // A character takes up to three bytes.
    private Memory<byte> MakeRoom()
    {
        if (_buffer.Length - _end < 2 * ReadBytes)
        {
            int kept = _end - _start;
            byte[] target = _buffer.Length - kept < 2 * ReadBytes ? new byte[Math.Min(2 * kept, lineBytesMax) + (3 * ReadBytes)] : _buffer;
            _buffer.AsSpan(_start, kept).CopyTo(target);
            (_buffer, _searched, _end, _start) = (target, _searched - _start, kept, 0);
        }
        return _buffer.AsMemory(_end);
    }
}
