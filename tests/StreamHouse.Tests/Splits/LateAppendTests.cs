using StreamHouse.Contracts;
using StreamHouse.Contracts.Buffers;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Records.Partitioning;
using StreamHouse.Tests.Groups;

namespace StreamHouse.Tests.Splits;

public sealed class LateAppendTests
{
    [Fact]
    public async Task Late_batch_reaches_children_of_other_agents_once_and_never_behind_newer_records()
    {
        await using ClusterRig rig = await ClusterRig.StartAsync();
        rig.Options = rig.Options with { Splits = new() { QuietTime = TimeSpan.FromMilliseconds(10) } };
        ClusterProcess api = await rig.AddAsync("api", capacity: 0);
        ClusterProcess[] agents = [await rig.AddAsync("a"), await rig.AddAsync("b")];
        TopicId topic = (await api.Broker.TopicAdmin.CreateAsync("t", 1, null, TopicConfig.Default, Ct)).Id;
        TopicPartition parent = new(topic, 0);
        for (int partitions = 1; partitions < 4; partitions *= 2)
        {
            await UntilLedAsync(partitions);
            await api.Broker.Splits.SplitAsync(topic, KeyHash.Murmur2, dryRun: false, Ct);
        }
        await UntilLedAsync(4);

        await AppendAsync(() => agents.FirstOrDefault(agent => agent.Broker.Partitions.Describe(parent).Online) ?? agents[0]);
        await AppendAsync(() => api);

        (await api.Broker.Partitions.ReadAsync(topic, Ct)).Select(log => log.HighWatermark).ShouldBe([1, 1, 1, 2]);

        // Once the producer writes to a child itself, its late records are older than those.
        await Eventually.TrueAsync(async () => (await SendAsync(api, 1, SplitKafkaTests.BatchOf(0, 1))).Error == BrokerErrorCode.None);
        AppendResult overtaken = await Eventually.ValueAsync(
            () => SendAsync(api, 0, SplitKafkaTests.BatchOf(5, 0, 1)), result => !result.Error.IsRetriable());
        overtaken.Error.ShouldBe(BrokerErrorCode.InvalidRecord, overtaken.Message);
        (await api.Broker.Partitions.ReadAsync(topic, Ct)).Select(log => log.HighWatermark).ShouldBe([1, 2, 1, 2]);

        Task UntilLedAsync(int partitions) => Eventually.TrueAsync(() =>
            agents.Append(api).All(p => p.Broker.Topics.Find(topic) is { Splits: not { IsSplitting: true } } known && known.Partitions == partitions)
            && agents.Select(agent => agent.Broker.Partitions.Describe(topic).Count(log => log.Online)).ToList() is var led
            && led.Sum() == partitions && led.Min() >= partitions / 4);

        // Partitions may still be moving.
        Task AppendAsync(Func<ClusterProcess> through) => Eventually.TrueAsync(async () =>
        {
            AppendResult result = await SendAsync(through(), 0, SplitKafkaTests.BatchOf(0, 3, 2, 1, 0, 3));
            (result.Error == BrokerErrorCode.None || result.Error.IsRetriable()).ShouldBeTrue(result.Message);
            return result.Error == BrokerErrorCode.None;
        });

        async Task<AppendResult> SendAsync(ClusterProcess process, int partition, byte[] batch)
        {
            SharedBuffer buffer = process.Broker.Buffers.Rent(batch.Length);
            batch.CopyTo(buffer.Span);
            AppendRequest request = new(new(topic, partition), new BufferSlice(buffer, 0, batch.Length), Acks.All);
            AppendResult result = await (partition == 0 ? process.Broker.Splits.AppendLateAsync(request) : process.Broker.Partitions.Append(request));
            buffer.Release();
            return result;
        }
    }
}
