using System.Buffers;
using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;

namespace StreamHouse.Tests.Partitions;

public class BatchIntakeTests
{
    [Fact]
    [Full]
    public void Checking_a_batch_keeps_no_large_buffer()
    {
        // Not disposed, so that its arrays are not in the pool.
        RecordBatchBuilder builder = new();
        builder.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, new byte[40 << 20]);
        byte[] batch = builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray();
        BufferPool pool = new(0);
        SharedBuffer buffer = pool.Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        BatchIntake intake = new(new BatchValidator(TimeProvider.System, 64 << 20), pool, 64 << 20);

        intake.Prepare(new AppendRequest(default, new BufferSlice(buffer, 0, batch.Length), Acks.All), TopicConfig.Default, out _).ShouldBeNull();

        long before = GC.GetAllocatedBytesForCurrentThread();
        ArrayPool<byte>.Shared.Return(ArrayPool<byte>.Shared.Rent(64 << 20));
        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(1 << 20, "the buffer is back in the pool");
    }
}
