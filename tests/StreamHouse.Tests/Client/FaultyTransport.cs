using System.Collections.Concurrent;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

/// <summary>The way between a client and its server. A test watches, holds, changes or loses what passes.</summary>
internal sealed class FaultyTransport(IClientTransport inner) : IClientTransport
{
    private CancellationTokenSource _connection = new();
    private int _subscriptions;

    /// <summary>Connects to a real server.</summary>
    public FaultyTransport(string address)
        : this(new GrpcTransport(address, PatientClient.Options(address), TimeProvider.System, NullLogger.Instance))
    {
    }

    public IClientTransport Inner { get; set; } = inner;

    /// <summary>The requests of all calls and subscriptions.</summary>
    public ConcurrentQueue<object> Requests { get; } = new();

    public int OpenSubscriptions => Volatile.Read(ref _subscriptions);

    /// <summary>Whether the server refuses connections. Open subscriptions break.</summary>
    public bool IsDown
    {
        get;
        set
        {
            field = value;
            if (value)
            {
                BreakSubscriptions();
            }
        }
    }

    /// <summary>The error of all unary calls, also of those that wait for their response.</summary>
    public StreamHouseException? CallError { get; set; }

    /// <summary>An exception that no caller expects. The next request throws it.</summary>
    public Exception? Bug { get; set; }

    /// <summary>Sees the request and the timeout of each call. The server gets the request when the task completes.</summary>
    public Func<object, TimeSpan, Task>? BeforeCall { get; set; }

    /// <summary>Sees the request and the response of each call. It can change the response, or lose it by throwing.</summary>
    public Action<object, object>? AfterCall { get; set; }

    /// <summary>Holds back the response or the refusal of each request until its task completes.</summary>
    public Func<object, Task>? DelayOf { get; set; }

    /// <summary>Gets each batch in place of <see cref="Inner"/>.</summary>
    public Func<ProduceCall, Task<ProduceOutcome>>? OnBatch { get; set; }

    /// <summary>Replaces each message that has records.</summary>
    public Func<Delivery, Delivery>? OnDelivery { get; set; }

    public static StreamHouseException NoResponse() => new(StreamHouseErrorCode.Unavailable, "The connection was refused.", isRetriable: true);

    public static StreamHouseException Lost() =>
        new(StreamHouseErrorCode.Unavailable, "Connection reset.", isRetriable: true, isOutcomeUnknown: true);

    public StreamHouseClient CreateClient(StreamHouseClientOptions options, TimeProvider clock, ILoggerFactory? logs = null) =>
        new(options, this, clock, new Random(1), logs ?? NullLoggerFactory.Instance);

    public void BreakSubscriptions() => Interlocked.Exchange(ref _connection, new()).Cancel();

    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken ct)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        Requests.Enqueue(request);
        if ((TakeBug() ?? (IsDown ? NoResponse() : CallError)) is { } fault)
        {
            throw fault;
        }
        await (BeforeCall?.Invoke(request, timeout) ?? Task.CompletedTask);
        try
        {
            TResponse response = await Inner.CallAsync(method, request, timeout, ct);
            AfterCall?.Invoke(request, response);
            return CallError is { } error ? throw error : response;
        }
        finally
        {
            await (DelayOf?.Invoke(request) ?? Task.CompletedTask).WaitAsync(ct);
        }
    }

    public Task<ProduceOutcome> ProduceAsync(in ProduceCall call) =>
        TakeBug() is { } bug ? Task.FromException<ProduceOutcome>(bug)
        : IsDown ? Task.FromResult(new ProduceOutcome(NoResponse()))
        : OnBatch?.Invoke(call) ?? Inner.ProduceAsync(call);

    public IDeliveryStream Subscribe(SubscribeRequest request)
    {
        if (TakeBug() is { } bug)
        {
            throw bug;
        }
        Requests.Enqueue(request);
        Interlocked.Increment(ref _subscriptions);
        return new Subscription(this, Inner.Subscribe(request), _connection.Token);
    }

    public IAsyncEnumerable<WatchClusterResponse> WatchClusterAsync(CancellationToken ct) => Inner.WatchClusterAsync(ct);

    public ValueTask DisposeAsync() => Inner.DisposeAsync();

    private Exception? TakeBug()
    {
        Exception? bug = Bug;
        Bug = null;
        return bug;
    }

    private sealed class Subscription(FaultyTransport transport, IDeliveryStream inner, CancellationToken broken) : IDeliveryStream
    {
        private bool _isDisposed;

        public bool IsAccepted => inner.IsAccepted;

        public async ValueTask<Delivery?> ReadAsync(CancellationToken ct)
        {
            _isDisposed.ShouldBeFalse();
            using CancellationTokenSource end = CancellationTokenSource.CreateLinkedTokenSource(ct, broken);
            try
            {
                Delivery? read = transport.IsDown ? throw NoResponse() : await inner.ReadAsync(end.Token);
                return read is { Batches.IsEmpty: false } && transport.OnDelivery is { } replace ? replace(read) : read;
            }
            catch (OperationCanceledException) when (!ct.IsCancellationRequested)
            {
                throw transport.IsDown ? NoResponse() : Lost();
            }
        }

        public ValueTask DisposeAsync()
        {
            _isDisposed = true;
            Interlocked.Decrement(ref transport._subscriptions);
            return inner.DisposeAsync();
        }
    }
}
