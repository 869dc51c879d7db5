using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace StreamHouse.IntegrationTests.Objects;

/// <summary>Forwards HTTP requests to an S3 server, and breaks as many of them as <see cref="Break"/> says.</summary>
/// <param name="target">The server's address.</param>
/// <param name="marker">Text in the request line of the requests that may be broken.</param>
internal sealed class FaultyProxy(string target, string marker = "") : TcpProxy(new DnsEndPoint(new Uri(target).Host, new Uri(target).Port))
{
    private static readonly Dictionary<StoreFault, (string Status, string Code)> Refusals = new()
    {
        [StoreFault.SlowDown] = ("503 Slow Down", "SlowDown"),
        [StoreFault.ExpiredCredentials] = ("403 Forbidden", "ExpiredToken"),
    };

    private readonly ConcurrentDictionary<StoreFault, int> _broken = new();
    private volatile StoreFault _fault;
    private int _left;

    public string Endpoint => $"http://{Address}";

    /// <summary>How many requests are still to be broken.</summary>
    public int Left => Math.Max(0, Volatile.Read(ref _left));

    /// <summary>How many requests were broken, by fault.</summary>
    public IReadOnlyDictionary<StoreFault, int> Broken => _broken;

    /// <summary>Breaks the next <paramref name="requests"/> requests.</summary>
    public void Break(StoreFault fault, int requests = int.MaxValue)
    {
        _fault = fault;
        Volatile.Write(ref _left, requests);
    }

    /// <summary>Breaks no more requests.</summary>
    public override void Heal(bool resets = true)
    {
        Volatile.Write(ref _left, 0);
        base.Heal(resets);
    }

    protected override async Task CarryAsync(Socket client, Socket server)
    {
        // Closing a socket resets its connection.
        client.LingerState = server.LingerState = new LingerOption(enable: true, seconds: 0);
        await using NetworkStream near = new(client, ownsSocket: true);
        await using NetworkStream far = new(server, ownsSocket: true);
        Connection connection = new();
        await await Task.WhenAny(UpAsync(near, far, connection), DownAsync(far, near, connection));
    }

    private StoreFault? Next(string head)
    {
        if (Volatile.Read(ref _left) <= 0 || !head.AsSpan(0, head.IndexOf('\r', StringComparison.Ordinal)).Contains(marker, StringComparison.Ordinal))
        {
            return null;
        }
        if (Interlocked.Decrement(ref _left) < 0)
        {
            return null;
        }
        StoreFault fault = _fault;
        _broken.AddOrUpdate(fault, 1, (_, count) => count + 1);
        return fault;
    }

    /// <summary>Forwards requests until one of them ends the connection.</summary>
    private async Task UpAsync(NetworkStream client, NetworkStream server, Connection connection)
    {
        byte[] buffer = new byte[64 * 1024];
        int filled = 0;
        while (true)
        {
            int end;
            while ((end = EndOfHead(buffer.AsSpan(0, filled))) < 0)
            {
                int read = await client.ReadAsync(buffer.AsMemory(filled));
                if (read == 0)
                {
                    return;
                }
                filled += read;
            }
            string head = Encoding.Latin1.GetString(buffer, 0, end);
            long body = Length(head);
            StoreFault? fault = Next(head);
            connection.Fault = fault;
            if (fault is StoreFault.Reset)
            {
                return;
            }
            if (fault is StoreFault.Stall)
            {
                await client.CopyToAsync(Stream.Null);
                return;
            }
            bool isRefused = Refusals.TryGetValue(fault ?? StoreFault.CutBody, out (string Status, string Code) refusal);
            // A client that expects "100 Continue" sends no body after a refusal.
            bool hasBody = !isRefused || !head.Contains("100-continue", StringComparison.OrdinalIgnoreCase);
            long left = fault is StoreFault.CutBody ? body / 2 : hasBody ? body : 0;
            int first = (int)Math.Min(filled - end, left);
            Stream receiver = isRefused ? Stream.Null : server;
            await receiver.WriteAsync(buffer.AsMemory(0, end + first));
            buffer.AsSpan(end + first, filled - end - first).CopyTo(buffer);
            filled -= end + first;
            left -= first;
            while (left > 0)
            {
                int read = await client.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, left)));
                if (read == 0)
                {
                    return;
                }
                await receiver.WriteAsync(buffer.AsMemory(0, read));
                left -= read;
            }
            if (fault is StoreFault.CutBody && body > 0)
            {
                return;
            }
            if (isRefused)
            {
                string error = $"<?xml version=\"1.0\" encoding=\"UTF-8\"?><Error><Code>{refusal.Code}</Code><Message>says the test</Message></Error>";
                string response = $"HTTP/1.1 {refusal.Status}\r\nContent-Type: application/xml\r\nContent-Length: {error.Length}\r\n\r\n{error}";
                await client.WriteAsync(Encoding.ASCII.GetBytes(response));
            }
        }
    }

    private static async Task DownAsync(NetworkStream server, NetworkStream client, Connection connection)
    {
        byte[] buffer = new byte[64 * 1024];
        int read;
        while ((read = await server.ReadAsync(buffer)) > 0)
        {
            bool isInterim = buffer.AsSpan(0, read).StartsWith("HTTP/1.1 100"u8);
            if (connection.Fault is StoreFault.LostAnswer && !isInterim)
            {
                return;
            }
            if (connection.Fault is StoreFault.CutBody && !isInterim)
            {
                int head = buffer.AsSpan(0, read).StartsWith("HTTP/1.1"u8) ? EndOfHead(buffer.AsSpan(0, read)) : 0;
                if (head < read)
                {
                    await client.WriteAsync(buffer.AsMemory(0, head + ((read - head) / 2)));
                    return;
                }
            }
            await client.WriteAsync(buffer.AsMemory(0, read));
        }
    }

    private static int EndOfHead(ReadOnlySpan<byte> bytes) => bytes.IndexOf("\r\n\r\n"u8) is var end and >= 0 ? end + 4 : -1;

    private static long Length(string head)
    {
        const string Name = "\r\ncontent-length:";
        int at = head.IndexOf(Name, StringComparison.OrdinalIgnoreCase);
        return at < 0 ? 0 : long.Parse(head.AsSpan(at + Name.Length, head.IndexOf('\r', at + 2) - at - Name.Length), CultureInfo.InvariantCulture);
    }

    private sealed class Connection
    {
        private volatile int _fault = -1;

        /// <summary>What is wrong with the current request; null if nothing is.</summary>
        public StoreFault? Fault
        {
            get => _fault < 0 ? null : (StoreFault)_fault;
            set => _fault = value is { } fault ? (int)fault : -1;
        }
    }
}
