namespace StreamHouse.Raft.Hosting.Groups;

/// <summary>The replicated state of a group. It begins empty at each start, and the host rebuilds it from the log.</summary>
/// <remarks>The calls come one at a time, on a thread that other groups share, so they must not wait. Any exception stops the host.</remarks>
public interface IStateMachine
{
    /// <summary>Applies a committed command. The effect must depend only on the state and the command, and never on a clock.</summary>
    /// <returns>The result for the caller of <see cref="RaftGroup.ProposeAsync"/>, if it waits on this node.</returns>
    object? Apply(long index, ReadOnlyMemory<byte> command);

    /// <summary>Returns the whole state. The bytes must never change.</summary>
    ReadOnlyMemory<byte> TakeSnapshot();

    /// <summary>Replaces the whole state with a result of <see cref="TakeSnapshot"/>, which may come from another node.</summary>
    void Restore(ReadOnlyMemory<byte> snapshot);
}
