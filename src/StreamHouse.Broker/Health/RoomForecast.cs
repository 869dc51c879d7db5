using StreamHouse.Broker.Segments;

namespace StreamHouse.Broker.Health;

/// <summary>Tells whether a store will soon be full, from how fast its room shrinks. One caller notes the room, and any thread may ask.</summary>
internal sealed class RoomForecast(TimeProvider clock)
{
    /// <summary>Long enough to drop the checkpoints, and to delete the objects that they have held.</summary>
    private static readonly TimeSpan Horizon = TimeSpan.FromSeconds(30);

    private readonly Queue<(long At, StoreRoom Room)> _notes = [];
    private volatile bool _isShort;

    /// <summary>Whether less room is left than has gone within the horizon.</summary>
    public bool IsShort => _isShort;

    /// <param name="known">Null if the store does not know its room.</param>
    public void Note(StoreRoom? known)
    {
        while (_notes.TryPeek(out (long At, StoreRoom) oldest) && clock.GetElapsedTime(oldest.At) > Horizon)
        {
            _notes.Dequeue();
        }
        if (known is not { } room)
        {
            _isShort = false;
            return;
        }
        _notes.Enqueue((clock.GetTimestamp(), room));

        // The room falls when a node with a large disk stops, but nothing is filling up then.
        _isShort = room.Bytes < _notes.Where(note => note.Room.Disks == room.Disks).Max(static note => note.Room.Bytes) - room.Bytes;
    }
}
