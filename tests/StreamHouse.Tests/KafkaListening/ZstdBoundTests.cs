using System.IO.Compression;
using StreamHouse.FrontEnds.Kafka.Producing;

namespace StreamHouse.Tests.KafkaListening;

public sealed class ZstdBoundTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(16_384)]
    [InlineData(131_073)]
    [InlineData(10_000_000)]
    public void A_stream_without_a_size_is_bounded_by_its_blocks(int bytes) => ZstdBound.Of(Streamed(bytes)).ShouldBeInRange(bytes, bytes + (256 << 10));

    [Fact]
    public void A_small_frame_with_a_size_is_bounded()
    {
        byte[] frame = new byte[100];
        ZstandardEncoder.TryCompress(new byte[16_384], frame, out int length).ShouldBeTrue();

        ZstdBound.Of(frame.AsSpan(0, length)).ShouldBe(128 << 10);
    }

    [Fact]
    public void A_second_frame_or_a_large_window_has_no_bound()
    {
        byte[] frame = Streamed(100);

        ZstdBound.Of([.. frame, .. frame]).ShouldBe(int.MaxValue);
        ZstdBound.Of([.. frame[..5], 17 << 3, .. frame[6..]]).ShouldBe(int.MaxValue);
    }

    [Fact]
    public void A_cut_frame_has_no_bound()
    {
        byte[] frame = Streamed(300_000);

        for (int length = 0; length < frame.Length; length++)
        {
            ZstdBound.Of(frame.AsSpan(0, length)).ShouldBe(int.MaxValue);
        }
    }

    private static byte[] Streamed(int bytes)
    {
        using MemoryStream output = new();
        using (ZstandardStream stream = new(output, CompressionMode.Compress))
        {
            stream.Write(new byte[bytes]);
        }
        return output.ToArray();
    }
}
