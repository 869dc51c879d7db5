using StreamHouse.Contracts.Diagnostics;
using StreamHouse.Replication.Calls;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Routing;
using StreamHouse.Storage.Metadata;

namespace StreamHouse.Replication.Leading;

/// <summary>Answers the reads and writes of all processes during one leadership. Thread-safe.</summary>
internal sealed class MetadataDesk(ISqlExecutor sql, long term, TimeProvider clock)
{
    private const int SendersMax = 10_000;

    /// <summary>No batch is under way for this long.</summary>
    private static readonly TimeSpan SenderLifetime = TimeSpan.FromMinutes(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<Guid, (long Number, long At)> _senders = [];
    private readonly object[] _writers = StoresOver(sql);
    private readonly object[] _readers = StoresOver(new ReadsOnly(sql));

    /// <summary>A read that its caller has given up does not begin. Otherwise the repetitions would queue behind it.</summary>
    public async Task<RentedBytes> ReadAsync(Envelope request, CancellationToken ct)
    {
        (MetadataMethod method, object?[] arguments) = MetadataMethod.ReadCall(request.Body.Span, ct);
        return Replies.OfBytes(await method.RunAsync(_readers, arguments));
    }

    public async Task<RentedBytes> WriteAsync(Envelope request)
    {
        WriteHead head = request.Read<WriteHead>();
        List<Func<Task<byte[]>>> calls = WriteBatches.Split(request.Body).ConvertAll(item => Prepare(item.Json.Span));
        List<Task<byte[]>> running;

        // The sender has given up on a late batch, and may have sent newer writes to this leader or to another.
        lock (_lock)
        {
            if (head.Term != term || head.Number <= _senders.GetValueOrDefault(head.Sender).Number)
            {
                throw NodeUnavailableException.NotLeader();
            }
            Note(head);
            running = calls.ConvertAll(call => call());
        }
        List<(ReadOnlyMemory<byte>, bool)> answers = new(running.Count);
        foreach (Task<byte[]> call in running)
        {
            try
            {
                answers.Add((await call, false));
            }
            catch (Exception e)
            {
                answers.Add((ClusterJson.Write(CallFailure.Of(e)), true));
            }
        }
        Invariant.Check(answers.Count == calls.Count, "Each write of a batch gets one answer.");
        return Replies.OfBytes(WriteBatches.Join(answers));
    }

    private static object[] StoresOver(ISqlExecutor sql) => [new SqlMetadataStore(sql), new SqlCopyStore(sql), new SqlPlainVariants(sql)];

    // A write that this version cannot read fails alone.
    private Func<Task<byte[]>> Prepare(ReadOnlySpan<byte> json)
    {
        try
        {
            (MetadataMethod method, object?[] arguments) = MetadataMethod.ReadCall(json, CancellationToken.None);
            return () => method.RunAsync(_writers, arguments);
        }
        catch (Exception e)
        {
            return () => Task.FromException<byte[]>(e);
        }
    }

    private void Note(WriteHead head)
    {
        _senders[head.Sender] = (head.Number, clock.GetTimestamp());
        if (_senders.Count > SendersMax)
        {
            foreach (Guid sender in _senders.Where(s => clock.GetElapsedTime(s.Value.At) > SenderLifetime).Select(s => s.Key).ToArray())
            {
                _senders.Remove(sender);
            }
        }
    }

    /// <summary>Senders repeat reads. So a method that writes must never pass for one.</summary>
    private sealed class ReadsOnly(ISqlExecutor inner) : ISqlExecutor
    {
        public Task<Exception> Failed => inner.Failed;

        public Task<T> WriteAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => throw new InvalidOperationException("A read tried to write.");

        public Task<T> ReadAsync<T>(Func<SqlSession, T> work, CancellationToken ct) => inner.ReadAsync(work, ct);

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
