using StreamHouse.Broker.Partitions;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records;
using StreamHouse.Records.Compression;

namespace StreamHouse.Tests.Partitions;

public class BatchIntakeTests
{
    [Fact]
    [Full]
    public void Checking_a_batch_keeps_no_large_buffer()
    {
        using RecordBatchBuilder builder = new();
        builder.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), default, new byte[40 << 20]);
        byte[] batch = builder.Build(new RecordBatchOptions { Codec = CompressionCodec.Lz4 }).ToArray();
        BufferPool pool = new(0);
        SharedBuffer buffer = pool.Rent(batch.Length);
        batch.CopyTo(buffer.Span);
        BatchIntake intake = new(new BatchValidator(TimeProvider.System, 64 << 20), pool, 64 << 20);

        intake.Prepare(new AppendRequest(default, new BufferSlice(buffer, 0, batch.Length), Acks.All), TopicConfig.Default, out _).ShouldBeNull();

        // A large buffer belongs to a turn. Other tests may have one for a moment.
        Eventually.True(static () => UnpackingTurns.OfProcess.Running == 0);
        GC.KeepAlive(intake);
    }
}
