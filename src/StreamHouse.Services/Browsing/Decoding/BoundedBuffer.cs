using System.Buffers;

namespace StreamHouse.Services.Browsing.Decoding;

/// <summary>A reusable buffer with a limit. A few bytes of a hostile value can describe any amount of JSON.</summary>
internal sealed class BoundedBuffer : IBufferWriter<byte>
{
    /// <summary>The largest value that is decoded, masked or matched with a regular expression.</summary>
    public const int ValueBytesMax = 4 << 20;

    private readonly ArrayBufferWriter<byte> _bytes = new();

    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    public void Clear() => _bytes.ResetWrittenCount();

    public void Advance(int count) => _bytes.Advance(count);

    /// <exception cref="InvalidDataException">The buffer is full.</exception>
    public Memory<byte> GetMemory(int sizeHint = 0) => (long)_bytes.WrittenCount + sizeHint <= 2 * ValueBytesMax
        ? _bytes.GetMemory(sizeHint)
        : throw new InvalidDataException("It would take more than 8 MiB as JSON.");

    /// <inheritdoc cref="GetMemory"/>
    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
}
