using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using StreamHouse.Raft.Hosting.Links;

namespace StreamHouse.Raft.Tests.Links;

/// <summary>A port on loopback. It accepts each link to <see cref="Service"/>, and hands the test its end.</summary>
internal sealed class LinkRig : IDisposable
{
    public const LinkService Service = LinkService.Raft;

    private readonly Channel<Link> _accepted = Channel.CreateUnbounded<Link>();
    private readonly TaskCompletionSource _disposed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentQueue<Link> _opened = [];

    public LinkRig(LinkTrust? trust = null, Action<LinkPort>? configure = null)
    {
        Port = new(trust ?? Patient);
        Port.Services[Service] = async (link, _) =>
        {
            await link.AnswerAsync(LinkFault.None);
            _accepted.Writer.TryWrite(link);
            await _disposed.Task;
        };
        configure?.Invoke(Port);
        Address = Port.Start(new(IPAddress.Loopback, 0));
    }

    /// <summary>Neither a busy machine nor a test that reads nothing ends its links.</summary>
    public static LinkTrust Patient { get; } = new(LinkTrust.Everybody.Keys) { PingInterval = TimeSpan.FromMinutes(1) };

    public LinkPort Port { get; }

    public IPEndPoint Address { get; }

    public static byte[] FrameOf(ReadOnlySpan<byte> content) => [.. BitConverter.GetBytes(content.Length), .. content];

    /// <summary>Returns the next frame. Empty at the end of the link.</summary>
    public static async Task<byte[]> ReadAsync(Link link)
    {
        byte[] frame = new byte[await link.ReadLengthAsync(64 << 20)];
        return await link.TryFillAsync(frame) ? frame : [];
    }

    public Task<Link> AcceptAsync() => _accepted.Reader.ReadAsync().AsTask();

    public async Task<(Link? Link, LinkFailure? Failure)> TryOpenAsync(LinkTrust trust, EndPoint? via = null, LinkService service = Service)
    {
        (Link? link, LinkFailure? failure) = await trust.OpenAsync(new(via ?? Address, service, [], TimeSpan.FromMinutes(1)), CancellationToken.None);
        if (link is not null)
        {
            _opened.Enqueue(link);
        }
        return (link, failure);
    }

    public async Task<(Link Near, Link Far)> OpenAsync(LinkTrust? trust = null, EndPoint? via = null)
    {
        (Link? link, LinkFailure? failure) = await TryOpenAsync(trust ?? Patient, via);
        failure.ShouldBeNull();
        return (link!, await AcceptAsync());
    }

    public void Dispose()
    {
        Port.Dispose();
        _disposed.TrySetResult();
        while (_opened.TryDequeue(out Link? link))
        {
            link.Dispose();
        }
    }
}
