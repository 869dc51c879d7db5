namespace StreamHouse.Raft.Replicas;

/// <summary>The reads that this replica's host has asked for.</summary>
/// <remarks>A read index that is good for one read is good for all earlier ones. So counters replace a queue.</remarks>
/// <param name="replica">The replica.</param>
/// <param name="start">A random id of this run. Sequence numbers restart from 1, so the id keeps old responses from matching new reads.</param>
internal sealed class OwnReads(Replica replica, long start)
{
    private long _released;
    private long _asked;
    private int _retryTicks;
    private ReadState? _news;

    public long Newest { get; private set; }

    public bool ArePending => _released < Newest;

    public long Add() => ++Newest;

    public void Release(long sequence, long index)
    {
        if (sequence > _released)
        {
            _released = sequence;
            _news = new ReadState(sequence, Math.Max(index, _news?.Index ?? 0));
        }
    }

    public void OnResponse(in Message response)
    {
        if (response.Hint == start && response.Sequence <= Newest)
        {
            Release(response.Sequence, response.Index);
        }
    }

    /// <summary>Repeats the request now and then, because it or its response may be lost.</summary>
    public void Tick()
    {
        if (ArePending && --_retryTicks <= 0)
        {
            AskAgain();
        }
    }

    public void AskAgain() => _asked = 0;

    public void AskLeader()
    {
        if (ArePending && _asked < Newest && !replica.Leader.IsNone)
        {
            replica.Send(replica.Leader, new Message { Kind = MessageKind.ReadRequest, Sequence = Newest, Hint = start });
            (_asked, _retryTicks) = (Newest, replica.Options.HeartbeatTicks);
        }
    }

    public void Fill(Ready ready) => (ready.Read, _news) = (_news, null);
}
