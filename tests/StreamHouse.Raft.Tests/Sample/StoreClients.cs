using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using StreamHouse.Raft.Tests.Histories;

namespace StreamHouse.Raft.Tests.Sample;

/// <summary>Two clients for each node, which record what they see. They never move, so a deposed leader keeps getting requests.</summary>
internal sealed class StoreClients : IDisposable
{
    private readonly HttpClient _http = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    private readonly CancellationTokenSource _stop = new();
    private readonly long[] _lastReadStarts;
    private readonly Task _running;
    private long _values;

    public StoreClients(IPEndPoint[] nodes)
    {
        _lastReadStarts = new long[nodes.Length];
        _running = Task.WhenAll(Enumerable.Range(0, 2 * nodes.Length).Select(c => Task.Run(() => RunAsync(c / 2, nodes[c / 2]))));
    }

    public ConcurrentQueue<Operation> History { get; } = [];

    /// <summary>The start of the latest acknowledged write, and the node that took it.</summary>
    public Tuple<long, int> LastWrite { get; private set; } = new(0, 0);

    public bool HasReadSince(int node, long time) => Volatile.Read(ref _lastReadStarts[node]) > time;

    public Task StopAsync()
    {
        _stop.Cancel();
        return _running;
    }

    public void Dispose()
    {
        _stop.Cancel();
        _http.Dispose();
    }

    private async Task RunAsync(int node, IPEndPoint address)
    {
        Dictionary<string, string?> seen = [];
        for (; !_stop.IsCancellationRequested; await RealTime.PassAsync(20))
        {
            string key = $"k{Random.Shared.Next(3)}";
            int choice = Random.Shared.Next(4);
            string? value = choice < 2 ? null : $"v{Interlocked.Increment(ref _values)}";
            string? expected = choice == 3 ? seen.GetValueOrDefault(key) : null;
            long start = Stopwatch.GetTimestamp();
            (int status, string text) = await SendAsync($"http://{address}/keys/{key}{(expected is null ? "" : $"?if={expected}")}", value);
            long end = Stopwatch.GetTimestamp();
            status.ShouldBeOneOf(200, 307, 404, 412, 503, 504);
            if (value is null && status is 200 or 404)
            {
                History.Enqueue(Operation.Read(key, seen[key] = status == 200 ? text : null, start, end));
                Volatile.Write(ref _lastReadStarts[node], start);
            }
            else if (value is not null && status is 200 or 504)
            {
                OperationKind kind = expected is null ? OperationKind.Write : OperationKind.Swap;
                History.Enqueue(new(key, kind, value, start, status == 200 ? end : Operation.Unknown, expected));
                LastWrite = status == 200 ? new(start, node) : LastWrite;
            }
        }
    }

    /// <summary>Returns 504, an unknown outcome, if no response arrives.</summary>
    private async Task<(int Status, string Text)> SendAsync(string url, string? value)
    {
        try
        {
            using StringContent body = new(value ?? "");
            using HttpResponseMessage response = await (value is null ? _http.GetAsync(url, _stop.Token) : _http.PutAsync(url, body, _stop.Token));
            return ((int)response.StatusCode, (await response.Content.ReadAsStringAsync(_stop.Token)).TrimEnd('\n'));
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException or System.Net.Sockets.SocketException)
        {
            await RealTime.PassAsync(200);
            return (504, "");
        }
    }
}
