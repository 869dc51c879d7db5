using StreamHouse.Broker;
using StreamHouse.Broker.Async;
using StreamHouse.Broker.Segments;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Replication.Copies;

/// <summary>Runs the PUTs of this process, and bounds the memory of the copies that outlast them. Thread-safe.</summary>
internal sealed class CopyWriter(CopyCalls calls, RosterBook book, IRandomSource random, NodeTasks tasks)
{
    /// <summary>Beyond these, a PUT ends its slow copies when it returns. Repair makes them later.</summary>
    private const long InFlightBytesMax = 40 << 20;

    private const int InFlightMax = 64;

    private readonly Lock _lock = new();
    private readonly List<Flight> _flights = [];

    /// <summary>See <see cref="Broker.Segments.IObjectStore.PutAsync(string, IReadOnlyList{ReadOnlyMemory{byte}}, CancellationToken)"/>.</summary>
    public async Task PutAsync(string key, IReadOnlyList<ReadOnlyMemory<byte>> pieces, CancellationToken ct)
    {
        var content = CopyContent.Keep(pieces);
        Span<byte> put = stackalloc byte[sizeof(long)];
        random.Fill(put);
        CopyRow copy = new(key, 0, BitConverter.ToInt64(put) | 1, content.Checksum, content.Bytes);
        CopyWrite write = new(copy, content, calls, book, tasks.Clock);
        Flight flight = new(copy);
        lock (_lock)
        {
            _flights.Add(flight);
        }
        flight.Ended = tasks.Run("PUT", stopping => FlyAsync(flight, write, stopping));

        Exception? failure = await write.Outcome.EndsAsync(ct) ? await write.Outcome : new OperationCanceledException(ct);
        if (failure is not null || IsCrowded())
        {
            flight.Stop.Cancel();
        }
        if (failure is not null)
        {
            throw failure is OperationCanceledException && !ct.IsCancellationRequested
                ? new ObjectStoreException("The node stops.") { IsTransient = true }
                : failure;
        }
    }

    /// <summary>Waits for the slow copies of a key. Otherwise one could arrive after the deletion of its object.</summary>
    public async Task SettleAsync(string key, CancellationToken ct)
    {
        Task[] flights;
        lock (_lock)
        {
            flights = [.. _flights.Where(f => f.Copy.Key == key).Select(f => f.Ended)];
        }
        using CancellationTokenSource patience = new(TimeSpan.FromSeconds(1), tasks.Clock);
        foreach (Task flight in flights)
        {
            await flight.EndsAsync(patience.Token);
        }
        ct.ThrowIfCancellationRequested();
    }

    private async Task FlyAsync(Flight flight, CopyWrite write, CancellationToken stopping)
    {
        await using CancellationTokenRegistration stop = stopping.Register(flight.Stop.Cancel);
        await write.RunAsync(flight.Stop.Token);
        lock (_lock)
        {
            _flights.Remove(flight);
        }
    }

    private bool IsCrowded()
    {
        lock (_lock)
        {
            return _flights.Count > InFlightMax || _flights.Sum(static f => f.Copy.Bytes) > InFlightBytesMax;
        }
    }

    private sealed class Flight(CopyRow copy)
    {
        public CopyRow Copy => copy;

        /// <summary>It is never disposed, because the PUT may cancel it after the flight has ended.</summary>
        public CancellationTokenSource Stop { get; } = new();

        public Task Ended { get; set; } = Task.CompletedTask;
    }
}
