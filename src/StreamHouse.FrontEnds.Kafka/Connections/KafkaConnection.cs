using System.Net.Sockets;
using StreamHouse.Contracts.Buffers;
using StreamHouse.FrontEnds.Kafka.Clients;
using StreamHouse.FrontEnds.Kafka.Dispatch;
using StreamHouse.FrontEnds.Kafka.Frames;
using StreamHouse.FrontEnds.Kafka.Logins;
using StreamHouse.FrontEnds.Kafka.Replies;
using StreamHouse.Kafka;
using StreamHouse.Threads;

namespace StreamHouse.FrontEnds.Kafka.Connections;

/// <summary>
/// One connection. A loop reads requests and starts them on arrival; a <see cref="ReplyWriter"/> sends the responses. An idle connection holds no
/// buffers.
/// </summary>
internal sealed class KafkaConnection
{
    /// <summary>How long it starts requests on its event loop. One receive can bring hundreds that each expand to megabytes.</summary>
    private static readonly TimeSpan TurnMax = TimeSpan.FromMilliseconds(1);

    private readonly Transport _transport;
    private readonly KafkaServices _services;
    private readonly FrameAssembler _frames;
    private readonly ReplyQueue _replies;
    private readonly ReplyWriter _writer;

    // The memory that the latest request counts towards.
    private RequestMemory _memory;
    private bool _isListing;
    private long _lastActive;
    private long _receivingSince;
    private long _receivedAt;
    private long _awaitsTurnSince;
    private long _finishedAt;
    private long? _turnBegan;
    private volatile bool _isFinished;
    private volatile bool _closed;
    private volatile bool _ending;
    private volatile bool _waitsForServer;

    // Exchanged, so that either End sees a large Produce, or the loop sees the end after it.
    private bool _isInLargeProduce;

    public KafkaConnection(Transport transport, KafkaClient client, KafkaServices services)
    {
        _transport = transport;
        Client = client;
        _services = services;
        _memory = services.Memory;
        _frames = new FrameAssembler(services.Buffers, services.Options.RequestBytesMax, services.Options.WholeRequestBytesMax);
        _replies = new ReplyQueue(services.Options.ConnectionRequestsMax, services.Options.ConnectionBytesMax);
        _writer = new ReplyWriter(this, transport, _replies, services);
        _lastActive = services.Clock.GetTimestamp();
        client.WaitForTurn = _replies.WaitForEarlierAsync;
        client.EndConnection = End;
        client.TakesPinned = transport.SendsPinned;
    }

    /// <summary>The client.</summary>
    public KafkaClient Client { get; }

    /// <summary>Serves the connection until it ends, then closes it. Never throws.</summary>
    public async Task RunAsync()
    {
        try
        {
            await ReadAsync();
        }
        catch (Exception e) when (e is FrameException or KafkaFormatException)
        {
            _services.Metrics.Rejected();
            _services.Faults.Report(Client, e.Message);
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            // TLS fails if the server stops reading in the middle of a record. The responses are still due.
            if (!_ending)
            {
                Abort();
            }
        }
        catch (Exception e)
        {
            _services.Log.Failed(e, Client.Remote);
            Abort();
        }
        await FinishAsync();
    }

    /// <summary>Whether the connection is closed.</summary>
    public bool IsClosed => _closed;

    /// <summary>Whether all responses are sent, and the server only waits for the client to close.</summary>
    public bool IsFinished => _isFinished;

    // Nothing counts the memory of a listing before its send. So it must not wait behind other responses.
    private bool HasRoom => _isListing ? _replies.Count == 0 : _replies.HasRoom;

    private bool IsMemoryContested => _memory.IsContested || (Volatile.Read(ref _isInLargeProduce) && _services.LargeAnswers.IsContested);

    /// <summary>Records that bytes were sent or received.</summary>
    public void NoteActivity() => Volatile.Write(ref _lastActive, _services.Clock.GetTimestamp());

    /// <summary>Starts no further request.</summary>
    /// <param name="fault">The reason for the log. Null if it is logged elsewhere.</param>
    public void ReadNoMore(string? fault)
    {
        _ending = true;
        if (fault is not null)
        {
            _services.Faults.Report(Client, fault);
        }
    }

    /// <summary>Stops reading, completes the requests in progress, and closes when the client has their responses.</summary>
    public void End()
    {
        _ending = true;
        Client.End();

        // The first batches of a large Produce are stored. Without its response, the client would send them again.
        if (!Interlocked.CompareExchange(ref _isInLargeProduce, value: true, comparand: true))
        {
            _transport.StopReceiving();
        }
    }

    /// <summary>Closes the connection immediately.</summary>
    public void Abort()
    {
        if (!_closed)
        {
            _closed = true;
            _transport.Dispose();
            Client.Close();
        }
    }

    /// <summary>Completes overdue requests and returns why the connection must be closed now, or null. One caller calls it periodically.</summary>
    public ConnectionTimeout? CheckTimeouts(long now)
    {
        _replies.ExpireOverdue(now);
        if (_closed)
        {
            // Its last transfer ends soon. The connection must not be reported a second time.
            return null;
        }
        if (_isFinished)
        {
            if (IsQuiet(now) || _services.Clock.GetElapsedTime(_finishedAt, now) > _services.Options.TransferTimeout)
            {
                Abort();
            }
            return null;
        }
        if (_replies.Count == 0 && !_waitsForServer && Client.Login.IsOverdue(Volatile.Read(ref _lastActive), now))
        {
            return new ConnectionTimeout("The client did not take the next step of its login in time (Security:LoginTimeout).", IsIdle: false);
        }
        KafkaOptions options = _services.Options;
        if (Volatile.Read(ref _awaitsTurnSince) is not 0 and long asked && _services.Clock.GetElapsedTime(asked, now) > options.TransferTimeout / 3)
        {
            // Its client will soon send it again on another connection. These batches must not be stored after that.
            return new ConnectionTimeout("A large Produce has waited too long behind others. Raise Kafka:WholeRequestBytesMax.", IsIdle: false);
        }
        long receiving = Volatile.Read(ref _receivingSince);
        long sending = _writer.SendingSince;
        if (receiving != 0)
        {
            TimeSpan age = _services.Clock.GetElapsedTime(receiving, now);
            bool isSilent = _services.Clock.GetElapsedTime(Volatile.Read(ref _receivedAt), now) > options.TransferTimeout / 10;
            bool isSlow = isSilent || _frames.Buffered < age.TotalSeconds * 64 * 1024;
            if (age > options.TransferTimeout || (isSlow && age > options.TransferTimeout / 10 && IsMemoryContested))
            {
                return new ConnectionTimeout("A request did not arrive in time.", IsIdle: false);
            }
        }
        if ((sending != 0 && _services.Clock.GetElapsedTime(sending, now) > options.TransferTimeout)
            || (_writer.IsSlow(now, options.TransferTimeout / 10) && _services.AreFetchesWaiting()))
        {
            return new ConnectionTimeout("The client did not receive a response in time.", IsIdle: false);
        }
        return receiving == 0 && _replies.Count == 0 && _services.Clock.GetElapsedTime(Volatile.Read(ref _lastActive), now) > options.IdleTimeout
            ? new ConnectionTimeout("It was idle.", IsIdle: true)
            : null;
    }

    private bool IsQuiet(long now) => _services.Clock.GetElapsedTime(Volatile.Read(ref _lastActive), now) > Linger.QuietTime;

    private async Task ReadAsync()
    {
        bool reserved = false;
        try
        {
            while (!_ending)
            {
                if (_frames.Buffered >= FrameAssembler.PrefixBytes)
                {
                    if (!reserved && _frames.IsUnderWay)
                    {
                        // Wait before the request takes memory that other clients need.
                        if (Client.Pace.MustWait(_frames.Api()) && !await PauseAsync())
                        {
                            return;
                        }
                        Client.Login.CheckSize(_frames.Api(), _frames.FrameBytes());
                        if (_frames.NeedsParts)
                        {
                            await ReadLargeProduceAsync();
                            continue;
                        }
                        await ReserveAsync();
                        reserved = true;
                    }
                    if (_frames.TryTake(out BufferSlice frame))
                    {
                        reserved = false;
                        await BeginAsync(frame);
                        if (!await FollowLoginAsync())
                        {
                            return;
                        }
                        continue;
                    }
                }
                // All received requests have started. Send the ready responses together.
                _writer.Pump();
                if (!_frames.HasBytes)
                {
                    // The usual wait is here, so that no further method waits with it.
                    Volatile.Write(ref _receivingSince, 0);
                    await _transport.ReceiveAsync(Memory<byte>.Empty, isRest: false);
                }
                if (!await ReceiveAsync())
                {
                    return;
                }
            }
        }
        finally
        {
            if (reserved)
            {
                _memory.Release(_frames.FrameBytes());
            }
        }
    }

    // Only one connection at a time reads a large Produce. So its response must not wait behind others.
    private async Task ReadLargeProduceAsync()
    {
        (_memory, _isListing) = (_services.Memory, false);
        await WaitAsync(_replies.WaitUntilDrainedAsync());
        using LargeProduce request = new(_frames, Client, _services, ReceiveAsync, WaitAsync);
        Volatile.Write(ref _awaitsTurnSince, _services.Clock.GetTimestamp());
        await request.TakeTurnAsync();
        Volatile.Write(ref _awaitsTurnSince, 0);
        ObjectDisposedException.ThrowIf(_closed, this);
        if (_ending)
        {
            return;
        }
        Interlocked.Exchange(ref _isInLargeProduce, value: true);
        PendingReply reply = await request.ReadAsync();
        Interlocked.Exchange(ref _isInLargeProduce, value: false);
        Volatile.Write(ref _receivingSince, 0);
        NoteActivity();
        Add(reply);
    }

    private async ValueTask<bool> ReceiveAsync()
    {
        bool isRest = _frames.HasBytes || _frames.IsInParts;
        if (isRest)
        {
            if (_receivingSince == 0)
            {
                Volatile.Write(ref _receivingSince, _services.Clock.GetTimestamp());
            }
            if (!_frames.IsInParts && _frames.Buffered >= FrameAssembler.PrefixBytes && _frames.FrameBytes() <= KafkaApi.ShortBytesMax)
            {
                // A network delivers even a short request in pieces.
                await _transport.ReceiveAsync(Memory<byte>.Empty, isRest);
            }
            else
            {
                await CurrentWork.MayBeLongAsync();
            }
        }
        int received = await _transport.ReceiveAsync(_frames.Space(), isRest);
        if (received < 0)
        {
            _frames.Drop();
            return true;
        }
        _turnBegan = null;
        _frames.Received(received);
        if (isRest)
        {
            Volatile.Write(ref _receivedAt, _services.Clock.GetTimestamp());
        }
        _services.Metrics.Received(received);
        if (received == 0 && _frames.Buffered > 0 && !_ending)
        {
            // This needs no warning: the client has closed the connection itself, usually because it was stopped.
            _services.Metrics.Rejected();
            _services.Log.Rejected(Client.Remote, "The client closed it in the middle of a request.");
        }
        return received > 0;
    }

    // False if the connection has ended meanwhile.
    private async ValueTask<bool> PauseAsync()
    {
        await WaitAsync(Client.Pace.WaitAsync(Client.Ending));
        return !Client.Ending.IsCancellationRequested;
    }

    // The outcome of a SASL message decides how the bytes behind it are read. False if the login has failed.
    private async ValueTask<bool> FollowLoginAsync()
    {
        KafkaLogin login = Client.Login;
        if (!login.Step.IsCompleted)
        {
            await WaitAsync(login.Step);
        }
        _frames.IsBare = login.ExpectsBareMessage;
        if (login.Fault is { } fault)
        {
            _services.Faults.Report(Client, fault);
        }
        return !login.HasFailed;
    }

    private ValueTask ReserveAsync()
    {
        _memory = _services.MemoryOf(_frames.Api());
        _isListing = ListingMemory.IsListing(_frames.Api());
        ValueTask reserved = _memory.ReserveAsync(_frames.FrameBytes());
        return reserved.IsCompleted ? reserved : WaitAsync(reserved.AsTask());
    }

    // Time that the client spends waiting for the server does not count as slowness.
    private async ValueTask WaitAsync(Task task)
    {
        _writer.Pump();
        long receiving = _receivingSince == 0 ? 0 : _services.Clock.GetTimestamp() - _receivingSince;
        Volatile.Write(ref _receivingSince, 0);
        _waitsForServer = true;
        await task;
        NoteActivity();
        Volatile.Write(ref _receivedAt, Volatile.Read(ref _lastActive));
        _waitsForServer = false;
        Volatile.Write(ref _receivingSince, _frames.HasBytes || _frames.IsInParts ? _services.Clock.GetTimestamp() - receiving : 0);
    }

    private ValueTask BeginAsync(BufferSlice frame)
    {
        Volatile.Write(ref _receivingSince, 0);
        NoteActivity();
        long now = Volatile.Read(ref _lastActive);
        bool mayStay = !CurrentWork.MustBeShort || _services.Clock.GetElapsedTime(_turnBegan ??= now, now) < TurnMax;
        return mayStay && HasRoom && TryBegin(frame, mustBeShort: CurrentWork.MustBeShort) ? ValueTask.CompletedTask : BeginElsewhereAsync(frame);
    }

    private async ValueTask BeginElsewhereAsync(BufferSlice frame)
    {
        await CurrentWork.MayBeLongAsync();
        if (!HasRoom)
        {
            await WaitAsync(_isListing ? _replies.WaitUntilDrainedAsync() : _replies.WaitForRoomAsync());
        }
        TryBegin(frame, mustBeShort: false);
    }

    private bool TryBegin(BufferSlice frame, bool mustBeShort)
    {
        PendingReply? reply = null;
        bool failed = true;
        try
        {
            reply = _services.Handlers.Begin(frame, Client, _services.Clock.GetTimestamp(), mustBeShort);
            failed = false;
        }
        finally
        {
            if (failed)
            {
                _memory.Release(frame.Length);
            }
            if (failed || reply is not null)
            {
                frame.Owner.Release();
            }
        }
        if (reply is null)
        {
            return false;
        }
        Add(reply);
        return true;
    }

    private void Add(PendingReply reply)
    {
        _replies.Add(reply);
        if (!reply.IsCompleted)
        {
            reply.OnCompleted(_writer.Pumping);
        }
    }

    private async Task FinishAsync()
    {
        Volatile.Write(ref _receivingSince, 0);
        Linger linger = new(this, _transport, _frames.HasBytes);
        _frames.Drop();
        Client.End();
        _writer.Pump();
        await _replies.WaitUntilDrainedAsync();
        _finishedAt = _services.Clock.GetTimestamp();
        _isFinished = true;
        try
        {
            if (_writer.IsOpen)
            {
                await _transport.FinishAsync();
            }
            if (!_closed && _writer.HasReader && !IsQuiet(_finishedAt))
            {
                await linger.WaitAsync(Client.Stopping);
            }
        }
        catch (Exception e) when (e is SocketException or IOException or ObjectDisposedException)
        {
            // The client closed the connection first.
        }
        Abort();
    }
}

/// <summary>Why a connection must be closed.</summary>
/// <param name="Reason">The reason as text.</param>
/// <param name="IsIdle">Whether the connection was idle; otherwise its client was too slow.</param>
internal readonly record struct ConnectionTimeout(string Reason, bool IsIdle);
