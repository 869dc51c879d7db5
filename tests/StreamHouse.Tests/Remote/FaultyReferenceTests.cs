using System.Buffers.Binary;
using StreamHouse.Broker.Partitions;
using StreamHouse.Broker.Remote;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Records;
using StreamHouse.Tests.Engine;

namespace StreamHouse.Tests.Remote;

/// <summary>A leader declines references that it cannot append as a whole, and then has changed nothing.</summary>
public sealed class FaultyReferenceTests : ReferenceRig
{
    private int _attempt;

    [Fact]
    public async Task A_malformed_reference_is_declined()
    {
        SliceReference good = Stored();
        (byte[], SliceReference)[] all =
        [
            ([], good), (Header()[..^1], good), ([.. Header(), 0], good), (Headers(SliceReference.BatchesMax + 1), good),
            (With(RecordBatchLayout.BatchLength, -1), good), (With(RecordBatchLayout.BatchLength, int.MaxValue), good),
            (With(RecordBatchLayout.BatchLength, 2 << 20), good), (With(RecordBatchLayout.RecordCount, 0), good),
            (With(RecordBatchLayout.LastOffsetDelta, 5), good), (With(RecordBatchLayout.Magic, 0), good),
            (With(RecordBatchLayout.Attributes, 7 << 16), good), (With(RecordBatchLayout.Attributes, RecordBatchLayout.ControlFlag << 16), good),
            (Header(7, sequence: -2), good),
            (Header(), good with { Position = 0 }), (Header(), good with { Position = long.MaxValue }), (Header(), good with { ObjectBytes = 100 }),
            (Header(), good with { ObjectBytes = long.MinValue }), (Header(), good with { UncompressedBytes = -1 }),
        ];

        foreach ((byte[] headers, SliceReference reference) in all)
        {
            (await ReferAsync(headers, reference)).ShouldBe(PartitionWriter.Declined);
        }

        (await ReferAsync(Header(), good)).BaseOffset.ShouldBe(0);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(2, 3)]
    public async Task A_slice_with_a_duplicate_or_a_gap_is_declined_as_a_whole(int first, int second)
    {
        await AppendAsync(0);

        (await ReferAsync([.. Header(), .. Header(7, first), .. Header(7, second)], Stored())).ShouldBe(PartitionWriter.Declined);

        (await ReferAsync([.. Header(7, 1), .. Header(), .. Header(7, 2)], Stored())).BaseOffset.ShouldBe(1);
    }

    [Fact]
    public async Task Pending_references_count_against_the_memory_of_the_tails()
    {
        TaskCompletionSource commits = HoldCommits();
        byte[] headers = Headers(SliceReference.BatchesMax);
        for (int round = 0; round < 2; round++)
        {
            Task<AppendResult>[] pending = [ReferAsync(headers, Stored()), ReferAsync(headers, Stored())];

            (await ReferAsync(Header(), Stored())).ShouldBe(PartitionWriter.Declined);

            commits.SetResult();
            (await Task.WhenAll(pending)).ShouldAllBe(r => r.Error == BrokerErrorCode.None);
            commits = HoldCommits();
        }
    }

    private static SliceReference Stored() => new(Guid.NewGuid(), ObjectBytes: 8 << 20, Position: 64, UncompressedBytes: 100);

    private static byte[] Header(long producer = -1, int sequence = -1)
    {
        byte[] header = EngineRig.Batch(["value"])[..RecordBatchLayout.Records];
        RecordBatchStamp.SetProducer(header, producer, 0, sequence);
        return header;
    }

    private static byte[] Headers(int count) => [.. Enumerable.Repeat(Header(), count).SelectMany(h => h)];

    private static byte[] With(int position, int value)
    {
        byte[] header = Header();
        BinaryPrimitives.WriteInt32BigEndian(header.AsSpan(position), value);
        return header;
    }

    private Task<AppendResult> ReferAsync(byte[] headers, SliceReference reference) => Send(headers, slice => Agent.Broker.Peer.Append(
        Guid.AllBitsSet,
        new PeerAppend(new AppendRequest(Partition, slice, Acks.All), ++_attempt, Position: 0, Missing: null)
        {
            Epoch = Agent.Broker.Partitions.Describe(Partition).LeaderEpoch, Reference = reference,
        }));
}
