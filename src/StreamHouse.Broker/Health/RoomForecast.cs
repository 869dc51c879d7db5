namespace StreamHouse.Broker.Health;

/// <summary>Tells whether a store will soon be full, from how fast its room shrinks. One caller notes the room, and any thread may ask.</summary>
internal sealed class RoomForecast(TimeProvider clock)
{
    /// <summary>Long enough to drop the checkpoints, and to delete the objects that they have held.</summary>
    private static readonly TimeSpan Horizon = TimeSpan.FromSeconds(30);

    private readonly Queue<(long At, long Bytes)> _notes = [];
    private volatile bool _isShort;

    /// <summary>Whether less room is left than has gone within the horizon.</summary>
    public bool IsShort => _isShort;

    /// <param name="roomBytes">Null if the store does not know its room.</param>
    public void Note(long? roomBytes)
    {
        while (_notes.TryPeek(out (long At, long Bytes) oldest) && clock.GetElapsedTime(oldest.At) > Horizon)
        {
            _notes.Dequeue();
        }
        if (roomBytes is not { } room)
        {
            _isShort = false;
            return;
        }
        _notes.Enqueue((clock.GetTimestamp(), room));
        _isShort = room < _notes.Max(static note => note.Bytes) - room;
    }
}
