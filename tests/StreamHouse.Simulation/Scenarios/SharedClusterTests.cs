using StreamHouse.Broker;
using StreamHouse.Broker.Cluster;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Kernel;
using StreamHouse.Simulation.Mutations;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Scenarios;

/// <summary>Fixed cases of what the seeds vary: a take-over, and what a former leader may still do.</summary>
public sealed class SharedClusterTests
{
    private static readonly ClusterMembership Agent = new() { AgentId = "agent" };

    [Fact]
    public void A_partition_of_a_killed_process_is_led_again_soon_after_its_session_expired() => Run(async (kernel, world, topic) =>
    {
        TopicPartition partition = new(topic.Id, 0);
        byte[] batch = Batch(1);
        (await world.Nodes[0].Broker!.AppendAsync(partition, batch)).BaseOffset.ShouldBe(0);
        TimeSpan killed = kernel.Now;
        world.Nodes[0].Kill();
        LocalBroker successor = world.Nodes[1].Broker!;

        await kernel.DelayAsync(TimeSpan.FromSeconds(5));
        (await successor.AppendAsync(partition, Batch(2))).Error.ShouldBe(BrokerErrorCode.NotLeader);
        while (!successor.Partitions.Describe(topic.Id)[0].Online)
        {
            await kernel.DelayAsync(TimeSpan.FromMilliseconds(100));
        }

        (kernel.Now - killed).ShouldBeLessThan(Agent.SessionTimeToLive + (Agent.ScanInterval * 2));
        (await successor.AppendAsync(partition, Batch(3))).BaseOffset.ShouldBe(1);
    });

    [Fact]
    public void A_leader_that_was_paused_serves_only_committed_records_and_is_fenced_when_it_comes_back() => Run(async (kernel, world, topic) =>
    {
        TopicPartition partition = new(topic.Id, 0);
        LocalBroker old = world.Nodes[0].Broker!;
        await old.AppendAsync(partition, Batch(1));
        world.Nodes[0].Process.Pause();
        await kernel.DelayAsync(Agent.SessionTimeToLive * 2);
        (await world.Nodes[1].Broker!.AppendAsync(partition, Batch(2))).BaseOffset.ShouldBe(1);

        world.Nodes[0].Process.Resume();
        (await Requests.FetchAsync(old, partition, 0, 1000, TimeSpan.Zero)).Batches.ShouldNotBeEmpty();
        (await Requests.FetchAsync(old, partition, 1, 1000, TimeSpan.Zero)).Error.ShouldBe(BrokerErrorCode.NotLeader); // the successor has more
        (await Requests.FetchAsync(old, partition, 5, 1000, TimeSpan.Zero)).Error.ShouldBe(BrokerErrorCode.NotLeader); // not "out of range"
        (await old.AppendAsync(partition, Batch(3))).Error.ShouldBe(BrokerErrorCode.NotLeader);
        (await RefusalAsync(() => old.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, ReadConsistency.Strong, CancellationToken.None)))
            .ShouldBe(BrokerErrorCode.NotLeader);
    });

    [Fact]
    public void A_leader_deposed_without_knowing_answers_linearizable_reads_with_an_error_and_others_from_what_it_has() => Run(async (kernel, world, topic) =>
    {
        TopicPartition partition = new(topic.Id, 0);
        LocalBroker old = world.Nodes[0].Broker!;
        LocalBroker successor = world.Nodes[1].Broker!;
        await old.AppendAsync(partition, Batch(1));
        world.Database.CutOff[world.Nodes[0].Process.Name] = kernel.Now + Agent.SessionTimeToLive;
        await SimMetadataStore.Connect(world.Database, kernel.World).CloseSessionAsync(old.Server.Incarnation, CancellationToken.None);
        while ((await successor.AppendAsync(partition, Batch(2))).Error != BrokerErrorCode.None)
        {
            await kernel.DelayAsync(TimeSpan.FromMilliseconds(100));
        }

        // This is why linearizable reads need the barrier: the old leader does not know the end that was acknowledged elsewhere.
        (await EndAsync(old, ReadConsistency.Strong)).ShouldBe(1);
        (await RefusalAsync(() => EndAsync(old, ReadConsistency.Linearizable))).ShouldBe(BrokerErrorCode.TimedOut);
        (await EndAsync(successor, ReadConsistency.Linearizable)).ShouldBe(2);
        Fetched refused = await Requests.FetchAsync(old, partition, 0, 1000, TimeSpan.Zero, consistency: ReadConsistency.Linearizable);
        (refused.Error, refused.Batches.Length).ShouldBe((BrokerErrorCode.TimedOut, 0));

        // The old leader reaches the metadata again, but has not checked its leases yet.
        world.Database.CutOff.Clear();
        (await RefusalAsync(() => EndAsync(old, ReadConsistency.Linearizable))).ShouldBe(BrokerErrorCode.NotLeader);

        async Task<long> EndAsync(LocalBroker broker, ReadConsistency consistency) =>
            (await broker.Partitions.FindOffsetAsync(partition, OffsetQuery.Latest, 0, consistency, CancellationToken.None)).Offset;
    });

    [Fact]
    public void Settings_changed_through_two_processes_at_once_are_both_kept() => Run(async (kernel, world, topic) =>
    {
        await world.Nodes[0].Broker!.TopicAdmin.ChangeConfigAsync(
            topic.Id, [new TopicConfigChange("retention.ms", TopicConfigOperation.Set, "77000")], CancellationToken.None);

        // The other process has not read the change yet.
        TopicDescription changed = await world.Nodes[1].Broker!.TopicAdmin.ChangeConfigAsync(
            topic.Id, [new TopicConfigChange("max.message.bytes", TopicConfigOperation.Set, "2000")], CancellationToken.None);

        (changed.Config.RetentionMs, changed.Config.MaxMessageBytes).ShouldBe((77_000, 2000));
    });

    [Fact]
    public void A_topic_that_one_process_makes_is_known_to_all_and_one_it_deletes_is_gone() => Run(async (kernel, world, topic) =>
    {
        world.Nodes[1].Broker!.Topics.Find("t").ShouldNotBeNull();
        await world.Nodes[1].Broker!.TopicAdmin.SetConfigAsync(topic.Id, EngineOptions.Topic.With("retention.ms", "77000"), CancellationToken.None);
        await kernel.DelayAsync(Agent.ScanInterval * 3);
        world.Nodes[0].Broker!.Topics.Find("t")!.Config.RetentionMs.ShouldBe(77_000);

        await world.Nodes[1].Broker!.TopicAdmin.DeleteAsync(topic.Id, CancellationToken.None);
        await kernel.DelayAsync(Agent.ScanInterval * 3);
        world.Nodes[0].Broker!.Topics.Find("t").ShouldBeNull();
        (await world.Nodes[0].Broker!.AppendAsync(new TopicPartition(topic.Id, 0), Batch(1))).Error.ShouldBe(BrokerErrorCode.UnknownTopic);
    });

    [Fact]
    public void A_local_topic_is_refused_where_processes_share_a_cluster() => Run(async (_, world, _) =>
    {
        BrokerErrorCode error = await RefusalAsync(
            () => world.Nodes[0].Broker!.TopicAdmin.CreateAsync("local", 1, Durability.Local, EngineOptions.Topic, CancellationToken.None));
        error.ShouldBe(BrokerErrorCode.InvalidConfig);
    });

    private static void Run(Func<SimKernel, SimWorld, TopicDescription, Task> test)
    {
        SimKernel kernel = new(1);
        kernel.Run(async () =>
        {
            await using SimWorld world = await SimWorld.CreateAsync(kernel);
            for (int i = 0; i < 2; i++)
            {
                SimNode node = world.AddNode(EngineOptions.Small, name => Agent with { AgentId = name });
                await BrokenNode.StartAsync(kernel, node);
            }
            TopicDescription topic = await world.Nodes[0].Broker!.TopicAdmin.CreateAsync("t", 1, null, EngineOptions.Topic, CancellationToken.None);
            await kernel.DelayAsync(Agent.ScanInterval * 3);
            await world.Nodes[0].Broker!.Cluster.Admin.MoveAsync(new TopicPartition(topic.Id, 0), world.Nodes[0].Name, CancellationToken.None);
            await test(kernel, world, topic);
        });
    }

    // Should.ThrowAsync would wait on a thread of its own.
    private static async Task<BrokerErrorCode> RefusalAsync(Func<Task> call)
    {
        try
        {
            await call();
            return BrokerErrorCode.None;
        }
        catch (BrokerException e)
        {
            return e.Code;
        }
    }

    private static byte[] Batch(int number)
    {
        long next = number;
        return RecordMaker.Make("test", ref next, 1, 0, 1000, new SimRandom(1), -1, 0).Bytes;
    }
}

internal static class BrokerCalls
{
    public static Task<AppendResult> AppendAsync(this LocalBroker broker, TopicPartition partition, byte[] batch) =>
        Requests.AppendAsync(broker, partition, batch, Acks.All);
}
