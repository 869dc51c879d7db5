using StreamHouse.Broker.Quorum.Replication;
using StreamHouse.Broker.Uploads;
using StreamHouse.Contracts;
using StreamHouse.Raft;
using StreamHouse.Records;
using StreamHouse.Replication.Copies;
using StreamHouse.Replication.Holding;
using StreamHouse.Replication.Ports;
using StreamHouse.Replication.Rosters;

namespace StreamHouse.Tests.Clusters;

/// <summary>An object has a header, three batches of each of two groups, and a trailer.</summary>
public sealed class CopyRecipeTests : IReplicaTails
{
    private const int BatchBytes = RecordBatchLayout.Records;
    private const int OwnBytes = 5;
    private const int Epoch = 4;

    private readonly List<TailEntry>[] _logs = [LogOf(0), LogOf(100)];
    private readonly byte[][] _pieces = [[1, 2], Join(LogOf(0)), Join(LogOf(100)), [3, 4, 5]];
    private readonly List<int> _sent = [];
    private byte[]? _stored;

    [Theory]
    [InlineData(3, 3)]
    [InlineData(1, 3)]
    [InlineData(0, 2)]
    [InlineData(2, 0)]
    public async Task Only_the_batches_that_a_holder_lacks_travel(int first, int second)
    {
        (_logs[0], _logs[1]) = (_logs[0][..first], _logs[1][..second]);

        (await SendAsync()).ShouldBe(true);

        _stored.ShouldBe(_pieces.SelectMany(piece => piece));
        _sent.ShouldBe(first + second == 6 ? [OwnBytes] : [OwnBytes, OwnBytes + ((6 - first - second) * BatchBytes)]);
    }

    [Fact]
    public async Task Batch_of_a_deposed_leader_is_not_used()
    {
        _logs[0][2] = _logs[0][2] with { Epoch = Epoch - 1 };

        (await SendAsync()).ShouldBe(true);

        _sent.ShouldBe([OwnBytes, OwnBytes + BatchBytes]);
    }

    [Fact]
    public async Task Flipped_bit_in_a_replica_is_not_stored()
    {
        _logs[1][1] = _logs[1][1] with { Batch = (byte[])[.. _logs[1][1].Batch.Span[..^1], 1] };

        (await SendAsync(), _stored).ShouldBe((null, null));
    }

    [Fact]
    public async Task Older_node_needs_the_whole_object() =>
        (await SendAsync(new BrokerException(BrokerErrorCode.InvalidRequest, "It does not know the call."))).ShouldBeNull();

    [Fact]
    public void Replicas_get_the_copies_unless_a_zone_would_lack_one()
    {
        RosterEntry[] nodes = [.. "aabbc".Select((zone, i) => new RosterEntry(i + 1, default, $"n{i + 1}", "") { Zone = $"{zone}" })];

        foreach (string key in Enumerable.Range(0, 20).Select(i => $"key{i}"))
        {
            Placement.Spread(key, nodes, [], preferred: 1, new() { ["n2"] = 9, ["n4"] = 9 }).Take(3).Select(n => n.Id).ShouldBe([1, 4, 5]);
        }
    }

    Task<List<TailEntry>> IReplicaTails.TakeAsync(TailRange range) =>
        Task.FromResult(RaftTails.Take([.. _logs[range.Group].Select(entry => Entry.Create(1, 1, EntryKind.Command, entry.Encode()))], range));

    Task<string[]> IReplicaTails.ListPartnersAsync(long group) => throw new NotSupportedException();

    private static byte[] Join(List<TailEntry> log) => [.. log.SelectMany(entry => entry.Batch.ToArray())];

    private static List<TailEntry> LogOf(int start) => [.. Enumerable.Range(start, 3).Select(offset =>
    {
        byte[] batch = new byte[BatchBytes];
        RecordBatchRewriter.WriteEmpty(batch, offset, 1, Epoch);
        return new TailEntry(TailEntryKind.Batch, Epoch, offset, batch);
    })];

    private Task<bool?> SendAsync(Exception? refusal = null)
    {
        TailRange[] ranges = [new(0, Epoch, 0, 2, 3 * BatchBytes), new(1, Epoch, 100, 2 + (3 * BatchBytes), 3 * BatchBytes)];
        CopyContent content = new([.. _pieces], Crc32C.Compute([.. _pieces.SelectMany(piece => piece)]), ranges, () => { });
        return CopyRecipes.SendAsync(new("key", 0, 1, content.Checksum, content.Bytes), content, (recipe, rest) =>
        {
            byte[] body = refusal is null ? [.. rest.SelectMany(piece => piece.ToArray())] : throw refusal;
            _sent.Add(body.Length);
            return CopyRecipes.BuildAsync(recipe, body, this, pieces =>
            {
                _stored = [.. pieces.SelectMany(piece => piece.ToArray())];
                return Task.FromResult(true);
            });
        });
    }
}
