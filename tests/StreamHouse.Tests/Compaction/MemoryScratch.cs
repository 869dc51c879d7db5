using StreamHouse.Broker.Compaction.Spilling;

namespace StreamHouse.Tests.Compaction;

/// <summary>Scratch space for one file at a time. A test can limit it, or make its calls fail.</summary>
internal sealed class MemoryScratch : IScratchSpace, IScratchFile
{
    public long BytesMax { get; set; } = long.MaxValue;

    /// <summary>Runs before each call, and gets the method's name.</summary>
    public Func<string, Task>? BeforeCall { get; set; }

    /// <summary>The content of the open file, by position.</summary>
    public Dictionary<long, byte[]> Blocks { get; } = [];

    /// <summary>The number of attempts to create a file.</summary>
    public int Creations { get; private set; }

    public bool IsOpen { get; private set; }

    /// <summary>The bytes that were written or read, in all files.</summary>
    public long MovedBytes { get; private set; }

    public async Task<IScratchFile> CreateAsync(CancellationToken ct)
    {
        IsOpen.ShouldBeFalse();
        Creations++;
        await BeginAsync(nameof(CreateAsync));
        IsOpen = true;
        return this;
    }

    public async Task WriteAsync(long position, ReadOnlyMemory<byte> bytes, CancellationToken ct)
    {
        await BeginAsync(nameof(WriteAsync));
        (position + bytes.Length).ShouldBeLessThanOrEqualTo(BytesMax);
        Blocks[position] = bytes.ToArray();
        MovedBytes += bytes.Length;
    }

    public async Task ReadAsync(long position, Memory<byte> destination, CancellationToken ct)
    {
        await BeginAsync(nameof(ReadAsync));
        Blocks[position].CopyTo(destination);
        MovedBytes += destination.Length;
    }

    public ValueTask DisposeAsync()
    {
        Blocks.Clear();
        IsOpen = false;
        return ValueTask.CompletedTask;
    }

    private Task BeginAsync(string call) => BeforeCall?.Invoke(call) ?? Task.CompletedTask;
}
