using Grpc.Core;
using StreamHouse.Rpc.Wire;

namespace StreamHouse.Tests.Rpc;

public sealed class GatheringStreamTests
{
    [Fact]
    public async Task Small_writes_during_a_send_go_together_and_a_large_one_waits_for_them()
    {
        using SlowStream network = new();
        using GatheringStream stream = new(network);
        for (int i = 0; i < 4; i++)
        {
            await SendAsync(stream, new byte[10]);
        }
        Task large = SendAsync(stream, new byte[100_000]);
        large.IsCompleted.ShouldBeFalse();

        network.Open.SetResult();
        await large;

        network.Sizes.ShouldBe([10, 30, 100_000]);
    }

    [Fact]
    public async Task Requests_that_announce_more_leave_with_the_last_one()
    {
        using SlowStream network = new();
        using GatheringStream stream = new(network);

        for (int left = 2; left >= 0; left--)
        {
            await GatheringStream.WriteAsync(new FlushingCall(stream), new byte[10], hasMore: left > 0);
        }

        network.Sizes.ShouldBe([30]);
    }

    [Fact]
    public async Task Nothing_follows_a_failed_send()
    {
        using SlowStream network = new();
        using GatheringStream stream = new(network);
        await SendAsync(stream, new byte[10]);

        network.Open.SetException(new IOException());

        await Should.ThrowAsync<IOException>(stream.DrainAsync());
        await Should.ThrowAsync<IOException>(SendAsync(stream, new byte[20]));
        await Should.ThrowAsync<IOException>(SendAsync(stream, new byte[100_000]));
        network.Sizes.ShouldBe([10]);
    }

    [Fact]
    public async Task Bytes_keep_their_order_while_other_threads_send()
    {
        using SlowStream network = new();
        using GatheringStream stream = new(network);
        network.Open.SetResult();
        Random random = new(1);
        byte[] bytes = new byte[20_000_000];
        random.NextBytes(bytes);

        for (int at = 0, size; at < bytes.Length; at += size)
        {
            size = Math.Min(bytes.Length - at, random.Next(1 << random.Next(17)));
            await SendAsync(stream, bytes.AsMemory(at, size));
        }
        await stream.DrainAsync();

        network.ToArray().AsSpan().SequenceEqual(bytes).ShouldBeTrue();
    }

    private static async Task SendAsync(Stream stream, ReadOnlyMemory<byte> bytes)
    {
        await stream.WriteAsync(bytes);
        await stream.FlushAsync();
    }

    private sealed class FlushingCall(Stream stream) : IClientStreamWriter<byte[]>
    {
        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(byte[] message) => SendAsync(stream, message);

        public Task CompleteAsync() => Task.CompletedTask;
    }

    private sealed class SlowStream : MemoryStream
    {
        public TaskCompletionSource Open { get; } = new();

        public List<int> Sizes { get; } = [];

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            Sizes.Add(buffer.Length);
            await Open.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            Write(buffer.Span);
        }
    }
}
