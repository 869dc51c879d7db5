using StreamHouse.Client;
using StreamHouse.Client.Producers;
using StreamHouse.Rpc.V1;

namespace StreamHouse.Tests.Client;

public sealed class SendRoundsTests : ClientRig
{
    private const int Partitions = 4;
    private static readonly TimeSpan Gap = SendRounds.Interval / 40;

    private readonly List<Task<RecordMetadata>> _sends = [];
    private Action<SentBatch> _accept = batch => batch.Accept();

    [Fact]
    public void Under_load_each_partition_sends_once_in_a_round() => RunWarm(() =>
    {
        BeginRounds();

        Send(400, Gap);

        Sent.Count.ShouldBeInRange(9 * Partitions, 10 * Partitions);
        Sent.Chunk(Partitions).ShouldAllBe(round => round.DistinctBy(batch => batch.Partition).Count() == Partitions);
        ShouldDeliverAllInOrder();
    });

    [Fact]
    public void A_quorum_topic_gets_half_as_many_rounds() => RunWarm(() =>
    {
        _accept = batch => batch.Respond(batch.Store() with { Durability = DurabilityReached.Quorum });
        BeginRounds();
        BeginRounds();

        Send(800, Gap);

        Sent.Count.ShouldBeInRange(9 * Partitions, 10 * Partitions);
    });

    [Fact]
    public void A_light_load_sends_each_record_at_once() => RunWarm(() =>
    {
        Send(100, SendRounds.Interval / (SendRounds.LoadMin / 2));

        Sent.Count.ShouldBe(100);
    });

    [Fact]
    public void A_partition_without_a_response_delays_no_other() => RunWarm(() =>
    {
        BeginRounds();

        Send(400, Gap, silent: 0);

        Sent.Count(batch => batch.Partition == 0).ShouldBe(1);
        Sent.Count(batch => batch.Partition == 1).ShouldBeInRange(9, 10);
    });

    [Fact]
    public void The_last_records_leave_without_a_further_one() => RunWarm(() =>
    {
        BeginRounds();
        Send(1, TimeSpan.Zero);
        Sent.ShouldBeEmpty();

        Time.Advance(4 * SendRounds.Interval);
        AcceptHeld();

        _sends.ShouldAllBe(send => send.IsCompletedSuccessfully);
    });

    [Fact]
    public void A_flush_does_not_wait_for_a_round() => RunWarm(() =>
    {
        BeginRounds();
        Send(1, TimeSpan.Zero);

        _ = Producer.FlushAsync();
        Time.Settle();
        AcceptHeld();

        _sends.ShouldAllBe(send => send.IsCompletedSuccessfully);
    });

    [Theory]
    [InlineData(1, 100)]
    [InlineData(1000, 0)]
    public void Full_batches_and_those_without_linger_do_not_wait_for_a_round(int recordsMax, int lingerMs) => Run(Partitions, () =>
    {
        Warm(new ProducerOptions { BatchRecordsMax = recordsMax, Linger = TimeSpan.FromMilliseconds(lingerMs) });

        Send(400, Gap);

        Sent.Count.ShouldBe(400);
    });

    [Fact]
    public void Senders_that_wait_for_their_acknowledgements_lose_little_time() => RunWarm(() =>
    {
        const int Turns = 4000;
        TimeSpan roundTrip = SendRounds.Interval / 2;
        DateTimeOffset began = Time.Now;
        for (int turn = 0; turn < Turns; turn++)
        {
            Task all = Task.WhenAll(Enumerable.Range(0, 16).Select(i => Send("x", partition: i % Partitions)).ToList());
            do
            {
                Time.Advance(roundTrip);
                while (Held.Count > 0)
                {
                    // Only the time matters here. The engine would need seconds to store so many batches.
                    Held[0].Respond(new(null, BaseOffset: 0, Durability: DurabilityReached.LocalFsync));
                    Time.Settle();
                }
            }
            while (!all.IsCompleted);
        }

        (Time.Now - began).ShouldBeLessThan(1.05 * Turns * roundTrip);
    });

    [Fact]
    public void Records_without_a_key_move_on_after_each_round() => RunWarm(() =>
    {
        BeginRounds();

        Send(4000, Gap, isPlaced: false);

        Sent.Select(batch => batch.Partition).Distinct().Count().ShouldBe(Partitions);
    });

    [Fact]
    public void Records_without_a_key_move_on_when_other_records_begin_the_rounds() => RunWarm(() =>
    {
        List<Task<RecordMetadata>> keyless = [];
        BeginRounds();

        // Only every fourth record can begin a round. Here that is never the one without a key.
        for (int i = 0; i < 1000; i++)
        {
            Send(1, Gap);
            Send(1, Gap, isPlaced: false);
            keyless.Add(_sends[^1]);
            Send(2, Gap);
        }

        Holds = false;
        Time.Await(Task.WhenAll(_sends));
        keyless.Select(send => send.Result.Partition).Distinct().Count().ShouldBe(Partitions);
    });

    private void RunWarm(Action test) => Run(Partitions, () =>
    {
        Warm();
        test();
    });

    private void BeginRounds()
    {
        Send(100, Gap);
        Sent.Clear();
    }

    private void Send(int count, TimeSpan gap, int silent = -1, bool isPlaced = true)
    {
        for (int i = 0; i < count; i++)
        {
            _sends.Add(Send($"{_sends.Count}", partition: isPlaced ? _sends.Count % Partitions : null));
            Held.FindAll(batch => batch.Partition != silent).ForEach(_accept);
            Time.Advance(gap);
        }
    }

    private void ShouldDeliverAllInOrder()
    {
        Holds = false;
        Time.Await(Task.WhenAll(_sends));
        for (int partition = 1; partition < Partitions; partition++)
        {
            Stored(partition)
                .ShouldBe(Enumerable.Range(0, _sends.Count).Where(i => i % Partitions == partition).Select(i => $"{i}"));
        }
    }
}
