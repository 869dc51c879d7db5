namespace StreamHouse.Services.Budgets;

/// <summary>
/// Counts the decompressed records of a response while it is written. Its read has reserved memory only for the stored bytes, which can be a thousand
/// times fewer. So a response grows large only while the others leave room. Dispose it once <see cref="ResponseMemory.Hold"/> counts the response.
/// </summary>
internal sealed class UnpackedRoom(ResponseMemory memory) : IDisposable
{
    private const int AssuredBytes = 1 << 20;

    // A growing buffer is up to twice as large as its content, and sending copies that.
    private const int Copies = 3;

    private long _bytes;
    private long _counted;

    /// <summary>Whether a record was left out.</summary>
    public bool IsCut { get; private set; }

    public bool Admits(int recordBytes)
    {
        _bytes += recordBytes;
        if (!IsCut && _bytes > AssuredBytes && _bytes * Copies > _counted)
        {
            long more = Math.Max(AssuredBytes, (_bytes * Copies) - _counted);
            IsCut = !memory.TryCount(more, isFirst: _counted == 0);
            _counted += IsCut ? 0 : more;
        }
        return !IsCut;
    }

    /// <summary>Waits until a large record has a chance. Call it instead of sending a response that was cut before its first record.</summary>
    /// <returns>False if no memory became free in time.</returns>
    public ValueTask<bool> WaitAsync(CancellationToken ct)
    {
        Dispose();
        return memory.WaitForRoomAsync(ct);
    }

    public void Dispose()
    {
        if (_counted > 0)
        {
            memory.Count(-_counted);
            _counted = 0;
        }
    }
}
