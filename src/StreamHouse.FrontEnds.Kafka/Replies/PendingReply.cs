using StreamHouse.Kafka;

namespace StreamHouse.FrontEnds.Kafka.Replies;

/// <summary>What to send when a request has completed.</summary>
internal enum ReplyKind
{
    /// <summary>A response.</summary>
    Answer,

    /// <summary>Nothing, because the client expects no response.</summary>
    Silence,

    /// <summary>Nothing. The closed connection tells the client.</summary>
    Close,
}

/// <summary>A request in progress and its future response. Responses are sent in request order.</summary>
internal abstract class PendingReply
{
    /// <summary>The API that the request belongs to.</summary>
    public abstract ApiKey Api { get; }

    /// <summary>Bytes that the request counts towards the memory limits.</summary>
    public required int RequestBytes { get; init; }

    /// <summary>Whether <see cref="Write"/> may be called.</summary>
    public abstract bool IsCompleted { get; }

    /// <summary>Whether the response is so short that the node log's thread may write it.</summary>
    public virtual bool IsBrief => false;

    /// <summary>Calls <paramref name="continuation"/> on completion.</summary>
    public abstract void OnCompleted(Action continuation);

    /// <summary>Completes when the request's bytes are released. Until then they count towards the memory limits, even after the response.</summary>
    public virtual Task Settled => Task.CompletedTask;

    /// <summary>Whether the request had to wait for earlier ones and has not had its turn yet. Guarded by the lock of its queue.</summary>
    public bool IsBehind { get; set; }

    /// <summary>Timestamp since which no earlier request has held this one up; 0 if none ever did. Guarded by the lock of its queue.</summary>
    public long TurnSince { get; set; }

    /// <summary>Completes after the response, if the next request waits for that. Guarded by the lock of its queue.</summary>
    public TaskCompletionSource? NextTurn { get; set; }

    /// <summary>Whether the request's own timeout has passed. See <see cref="Expire"/>.</summary>
    public virtual bool IsOverdue(long now) => false;

    /// <summary>Completes an overdue reply immediately. May be called on any thread.</summary>
    public virtual void Expire()
    {
    }

    /// <summary>The pause that the response must name, in ms. Set before <see cref="Write"/>.</summary>
    public int ThrottleTimeMs { get; set; }

    /// <summary>The size of the records in the response. Valid when the reply is complete.</summary>
    public virtual long FetchedBytes => 0;

    /// <summary>Whether the request has failed, so that repeating it at once would be useless. Valid after <see cref="Write"/>.</summary>
    public bool HasFailed { get; protected set; }

    /// <summary>Says for the log why <see cref="Write"/> has closed the connection. Null if the cause is logged elsewhere.</summary>
    public virtual string? ExplainClose() => null;

    /// <summary>Writes the response.</summary>
    public abstract ReplyKind Write(ReplyBuffer output);

    /// <summary>Releases the reply's resources. Called once, after the response has been sent or dropped.</summary>
    public abstract void Release();

    /// <summary>Prepares for the client's next request. Called after <see cref="Release"/>, when no other response is ready.</summary>
    public virtual void Prepare()
    {
    }
}
