using System.Net.Sockets;
using System.Numerics;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Services.Security.Limits;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>
/// Sends the responses of a connection in request order. The thread that completes the oldest request sends all ready responses; other threads do not
/// send meanwhile.
/// </summary>
internal sealed class ReplyWriter
{
    private const int BytesPerSend = 256 * 1024;

    private readonly KafkaConnection _connection;
    private readonly Transport _transport;
    private readonly ReplyQueue _replies;
    private readonly KafkaServices _services;
    private readonly ReplyBuffer _output;
    private readonly List<PendingReply> _sending = [];
    private long _sendingSince;
    private long _startedAt;
    private long _sent;

    // Whether a taken reply closes the connection, so that the current send is the last.
    private bool _isLastSend;
    private bool _isShut;
    private bool _hasAnswered;
    private bool _hasAcknowledged;
    private bool _hasUnansweredBatches;

    public ReplyWriter(KafkaConnection connection, Transport transport, ReplyQueue replies, KafkaServices services)
    {
        _connection = connection;
        _transport = transport;
        _replies = replies;
        _services = services;
        _output = new ReplyBuffer(NoteSent);
        Pumping = Pump;
    }

    /// <summary>A cached delegate of <see cref="Pump"/>.</summary>
    public Action Pumping { get; }

    /// <summary>Whether responses can still be sent.</summary>
    public bool IsOpen => !_isShut && !_connection.IsClosed;

    /// <summary>Whether the client may still read responses. A producer with acks=0 may never read, and notices a close only by its reset.</summary>
    public bool HasReader => _hasAcknowledged || (_hasAnswered && !_hasUnansweredBatches);

    /// <summary>Timestamp since which the client has not received any of the bytes being sent; 0 if nothing is being sent.</summary>
    public long SendingSince => Volatile.Read(ref _sendingSince);

    /// <summary>Whether the client takes the present bytes more slowly than 64 KiB a second, and has done so for longer than <paramref name="patience"/>.</summary>
    public bool IsSlow(long now, TimeSpan patience)
    {
        long startedAt = Volatile.Read(ref _startedAt);
        TimeSpan age = _services.Clock.GetElapsedTime(startedAt, now);
        return startedAt != 0 && age > patience && Volatile.Read(ref _sent) < age.TotalSeconds * 64 * 1024;
    }

    /// <summary>Sends the ready replies, unless another thread is already sending.</summary>
    public void Pump()
    {
        if (_replies.TryBeginWriting())
        {
            _ = WriteAsync();
        }
    }

    private async Task WriteAsync()
    {
        PendingReply? last = null;
        bool wasLong = false;
        while (true)
        {
            // All producers wait for the node log's thread. So it makes one send of brief responses, and no more.
            if (SharedThread.Role == ThreadRole.Syncing && _replies.PeekReady() is { } next && (last is not null || !next.IsBrief))
            {
                await CurrentWork.MayBeLongAsync();
            }
            if (!TryCollect())
            {
                // Another thread may send from here on.
                if (last is not null && !(wasLong && TryExpectRequest(last)))
                {
                    Prepare(last);
                }
                return;
            }
            try
            {
                if (IsOpen && _output.Bytes > 0)
                {
                    _output.Seal();
                    long now = _services.Clock.GetTimestamp();
                    Volatile.Write(ref _sent, 0);
                    Volatile.Write(ref _startedAt, now);
                    Volatile.Write(ref _sendingSince, now);
                    await SendAsync().ConfigureAwait(false);
                    _services.Metrics.Sent(_output.Bytes);
                }
                if (_isLastSend && IsOpen)
                {
                    _isShut = true;
                    await _transport.FinishAsync().ConfigureAwait(false);
                    _connection.End();
                    _connection.Client.Close();
                    if (!HasReader)
                    {
                        _connection.Abort();
                    }
                }
            }
            catch (Exception e)
            {
                if (e is not (SocketException or IOException or ObjectDisposedException))
                {
                    _services.Log.Failed(e, _connection.Client.Remote);
                }
                _connection.Abort();
            }
            Volatile.Write(ref _sendingSince, 0);
            Volatile.Write(ref _startedAt, 0);
            _connection.NoteActivity();
            wasLong = _output.Bytes >= BytesPerSend;
            _output.Clear();
            last = IsOpen ? _sending[^1] : null;
            ReleaseSent();
        }
    }

    // A listing is always the first response of its send. The buffer grows by doubling.
    private ValueTask SendAsync()
    {
        ValueTask sending = _transport.SendAsync(_output);
        return sending.IsCompleted || !ListingMemory.IsListing(_sending[0].Api)
            ? sending
            : _services.Listings.HoldAsync(sending, BitOperations.RoundUpToPowerOf2((uint)_output.Fields.Length), CloseForMemory);
    }

    private void CloseForMemory()
    {
        _services.Metrics.Rejected();
        _services.Faults.Report(_connection.Client, "The client did not receive a response, and others need its memory (Kafka:FetchesBytesMax).");
        _connection.Abort();
    }

    // A client that gets a long response has a backlog, so it soon asks again.
    private bool TryExpectRequest(PendingReply last) => _transport.TryExpectRequest(() => Prepare(last));

    private void Prepare(PendingReply last)
    {
        try
        {
            last.Prepare();
        }
        catch (Exception e)
        {
            _services.Log.Failed(e, _connection.Client.Remote);
        }
    }

    // Takes the ready replies, as many as one send should carry. A reply that closes the connection waits until the responses before it have been
    // sent. False if no reply is ready: the caller is then no longer the writer, and must not touch any field.
    private bool TryCollect()
    {
        if (!_replies.TryTake(last: true, out PendingReply reply))
        {
            return false;
        }
        do
        {
            _sending.Add(reply);
            if (IsOpen)
            {
                Write(reply);
            }
        }
        while (_output.Bytes < BytesPerSend && (!_isLastSend || !IsOpen)
            && (SharedThread.Role != ThreadRole.Syncing || _replies.PeekReady() is { IsBrief: true }) && _replies.TryTake(last: false, out reply));
        return true;
    }

    private void Write(PendingReply reply)
    {
        try
        {
            ClientPace pace = _connection.Client.Pace;
            if (reply.FetchedBytes is > 0 and long bytes)
            {
                pace.Charge(QuotaKind.FetchedBytes, bytes);
            }
            else if (reply.Api is ApiKey.CreateTopics or ApiKey.CreatePartitions or ApiKey.DeleteTopics)
            {
                // The changes are counted already.
                pace.Charge(QuotaKind.Mutations, 0);
            }
            reply.ThrottleTimeMs = pace.ThrottleTimeMs;
            ReplyKind kind = reply.Write(_output);
            _hasAnswered |= kind == ReplyKind.Answer;
            _hasAcknowledged |= kind == ReplyKind.Answer && reply.Api == ApiKey.Produce;
            _hasUnansweredBatches |= kind != ReplyKind.Answer && reply.Api == ApiKey.Produce;
            if (kind == ReplyKind.Close)
            {
                _isLastSend = true;
                _connection.ReadNoMore(reply.ExplainClose());
            }
            if (reply.HasFailed)
            {
                pace.NoteFailure();
            }
        }
        catch (Exception e)
        {
            // The buffer may hold half a response behind the complete ones.
            _services.Log.Failed(e, _connection.Client.Remote);
            _connection.Abort();
        }
    }

    private void ReleaseSent()
    {
        foreach (PendingReply reply in _sending)
        {
            reply.Release();
            Settle(reply);
            _replies.Answered(reply);
        }
        _sending.Clear();
    }

    private void Settle(PendingReply reply)
    {
        Task settled = reply.Settled;
        if (settled.IsCompleted)
        {
            _services.MemoryOf(reply.Api).Release(reply.RequestBytes);
        }
        else
        {
            (RequestMemory memory, int bytes) = (_services.MemoryOf(reply.Api), reply.RequestBytes);
            settled.GetAwaiter().UnsafeOnCompleted(() => memory.Release(bytes));
        }
    }

    private void NoteSent(long bytes)
    {
        Volatile.Write(ref _sent, _sent + bytes);
        Volatile.Write(ref _sendingSince, _services.Clock.GetTimestamp());
    }
}
