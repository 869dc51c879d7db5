using System.Buffers;
using StreamHouse.Records;

namespace StreamHouse.FrontEnds.Http.Requests;

/// <summary>A growing buffer in one pooled array.</summary>
internal sealed class PooledWriter(int initialBytes = 4096) : IBufferWriter<byte>, IDisposable
{
    private byte[] _array = ScratchArrays.Rent(initialBytes);
    private int _length;

    public ReadOnlyMemory<byte> Written => _array.AsMemory(0, _length);

    /// <summary>The written bytes, which may be changed in place.</summary>
    public Span<byte> WrittenSpan => _array.AsSpan(0, _length);

    public int Length => _length;

    /// <summary>The memory of the buffer, and of the copy that Kestrel makes to send it.</summary>
    public long BytesWhileSent => (long)_array.Length + _length;

    public void Clear() => _length = 0;

    /// <summary>Clears the buffer, and gives back the memory by which it has grown.</summary>
    public void Reset()
    {
        _length = 0;
        if (_array.Length > 2 * initialBytes)
        {
            Dispose();
            _array = ScratchArrays.Rent(initialBytes);
        }
    }

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _array.AsSpan(_length);
    }

    public void Dispose()
    {
        byte[] array = _array;
        _array = [];
        _length = 0;
        ScratchArrays.Return(array);
    }

    private void Reserve(int sizeHint)
    {
        int wanted = Math.Max(sizeHint, 1);
        if (_array.Length - _length >= wanted)
        {
            return;
        }
        byte[] larger = ScratchArrays.Rent(checked((int)Math.Min(Math.Max(_length + (long)wanted, _array.Length * 2L), Array.MaxLength)));
        _array.AsSpan(0, _length).CopyTo(larger);
        byte[] old = _array;
        _array = larger;
        ScratchArrays.Return(old);
    }
}
