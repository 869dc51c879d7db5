using System.Buffers;
using System.Text.Json;

namespace StreamHouse.Cli.Shell;

/// <summary>
/// Replaces each JSON document that a command writes with the lines of a template. So every command with JSON output has templates, also one that
/// writes a document for each record or event. A document must end with a line end.
/// </summary>
internal sealed class TemplatedOutput(Stream inner, OutputTemplate template, bool isTerminal) : Stream
{
    private const int WriteChars = 16 * 1024;

    private readonly ArrayBufferWriter<byte> _pending = new();

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        _pending.Write(buffer);
        if (!buffer.Contains((byte)'\n'))
        {
            return;
        }
        using StreamWriter lines = new(inner, bufferSize: WriteChars, leaveOpen: true);
        ReadOnlyMemory<byte> rest = _pending.WrittenMemory;
        while (true)
        {
            Utf8JsonReader reader = new(rest.Span, isFinalBlock: false, default);
            if (!reader.Read() || !reader.TrySkip())
            {
                break;
            }
            template.Write(rest[..(int)reader.BytesConsumed], lines, isTerminal);
            rest = rest[(int)reader.BytesConsumed..];
        }
        byte[] incomplete = rest.ToArray();
        _pending.ResetWrittenCount();
        _pending.Write(incomplete);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush() => inner.Flush();

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
