using System.Text;
using StreamHouse.Raft.Hosting.Identity;
using StreamHouse.Raft.Hosting.Links;
using static System.Buffers.Binary.BinaryPrimitives;

namespace StreamHouse.Raft.Hosting.Transport;

/// <summary>Serves the links that peers open to one host. It reads no frame before the host has accepted the greeting. Thread-safe.</summary>
internal sealed class IncomingLinks : IAsyncDisposable
{
    private const int DiskAt = 9;
    private const int ClusterAt = DiskAt + 16;

    private readonly LinkPort _port;
    private readonly LinkService _service;
    private readonly ITransportEvents _events;
    private readonly int _frameBytesMax;

    // A dictionary with a number as its key is compiled ahead of time. One for a struct would be compiled when the first peer dies.
    private readonly Dictionary<long, Link> _links = [];
    private bool _isDisposed;

    /// <param name="frameBytesMax">A larger frame ends its link.</param>
    public IncomingLinks(LinkPort port, LinkService service, ITransportEvents events, int frameBytesMax)
    {
        (_port, _service, _events, _frameBytesMax) = (port, service, events, frameBytesMax);
        port.Services[service] = ServeAsync;
    }

    /// <summary>Runs when this object is disposed.</summary>
    public Action? OnDisposed { get; init; }

    /// <summary>Returns the greeting of a hello (docs/internals/links.md).</summary>
    public static byte[] Encode(Greeting greeting, Lane lane)
    {
        byte[] bytes = [(byte)lane, .. new byte[DiskAt - 1], .. greeting.Disk.ToByteArray(), .. Encoding.ASCII.GetBytes(greeting.Cluster)];
        WriteInt32LittleEndian(bytes.AsSpan(1), greeting.From.Value);
        WriteInt32LittleEndian(bytes.AsSpan(5), greeting.To.Value);
        return bytes;
    }

    public ValueTask DisposeAsync()
    {
        _port.Services.TryRemove(_service, out _);
        OnDisposed?.Invoke();
        Link[] open;
        lock (_links)
        {
            (_isDisposed, open) = (true, [.. _links.Values]);
        }
        Array.ForEach(open, static link => link.Break());
        return ValueTask.CompletedTask;
    }

    private static Greeting? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.Length < ClusterAt || (Lane)bytes[0] > Lane.Bulk || ReadInt32LittleEndian(bytes[1..]) <= 0 ? null : new(
            Encoding.ASCII.GetString(bytes[ClusterAt..]), new NodeId(ReadInt32LittleEndian(bytes[1..])),
            new NodeId(ReadInt32LittleEndian(bytes[5..])), new Guid(bytes[DiskAt..ClusterAt]));

    private async Task ServeAsync(Link link, byte[] hello)
    {
        Greeting? greeting = Decode(hello);
        Refusal? refusal = greeting is null ? new("The hello contains no greeting of a Raft node.") : await _events.OnGreetingAsync(greeting);
        refusal ??= await ReceiveAsync(link, greeting!.From, ((long)greeting.From.Value << 8) | hello[0]);
        if (refusal is not null)
        {
            await link.AnswerAsync(refusal.IsWiped ? LinkFault.Wiped : LinkFault.Refused, refusal.Reason);
        }
    }

    private async Task<Refusal?> ReceiveAsync(Link link, NodeId from, long key)
    {
        // A peer has one link in each lane. That bounds the memory for frames, and ends the links that a cut has left behind.
        lock (_links)
        {
            if (_isDisposed)
            {
                return null;
            }
            _links.GetValueOrDefault(key)?.Break();
            _links[key] = link;
        }
        await link.AnswerAsync(LinkFault.None);
        link.Blocks = true;
        Refusal? refusal = await OwnThread.RunAsync("raft stream", () => PassFramesAsync(link, from));
        lock (_links)
        {
            if (_links.GetValueOrDefault(key) == link)
            {
                _links.Remove(key);
            }
        }
        return refusal;
    }

    private async Task<Refusal?> PassFramesAsync(Link link, NodeId from)
    {
        try
        {
            await new FrameReceiver(link, from, _events).RunAsync(_frameBytesMax);
        }
        catch (InvalidDataException e)
        {
            return new(e.Message);
        }
        catch (Exception e)
        {
            _events.OnFailed(e);
        }
        return null;
    }
}
