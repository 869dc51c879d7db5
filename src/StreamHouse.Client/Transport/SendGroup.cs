namespace StreamHouse.Client.Transport;

/// <summary>
/// Holds back the batches that this thread sends, until it is disposed. Each stream then writes them together. Otherwise the first one would leave
/// alone, and cost a write, a sync and a response of its own. No code of the user may run meanwhile.
/// </summary>
internal readonly ref struct SendGroup : IDisposable
{
    [ThreadStatic]
    private static List<ProduceStream>? _streams;

    [ThreadStatic]
    private static bool _isOpen;

    public SendGroup() => _isOpen = true;

    /// <summary>Returns false if this thread has no group, so that the stream must write at once.</summary>
    public static bool TryJoin(ProduceStream stream)
    {
        if (_isOpen && !(_streams ??= []).Contains(stream))
        {
            _streams.Add(stream);
        }
        return _isOpen;
    }

    public void Dispose()
    {
        _isOpen = false;
        _streams?.ForEach(static stream => stream.WriteHeld());
        _streams?.Clear();
    }
}
