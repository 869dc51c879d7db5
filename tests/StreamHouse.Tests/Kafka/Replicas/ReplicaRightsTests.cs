using System.Security.Cryptography;
using StreamHouse.Kafka.Messages;
using static StreamHouse.Kafka.KafkaErrorCode;

namespace StreamHouse.Tests.Kafka.Replicas;

[Full]
[Collection(nameof(ThreeBrokers))]
public sealed class ReplicaRightsTests(ThreeBrokers brokers)
{
    private const string Rate = "leader.replication.throttled.rate";

    [Fact]
    public async Task User_without_rights_changes_nothing_and_gets_no_hint()
    {
        byte[] salt = new byte[16];
        byte[] salted = Rfc2898DeriveBytes.Pbkdf2(ThreeBrokers.Password, salt, 4096, HashAlgorithmName.SHA256, 32);
        await brokers.CallAsync<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(
            new() { Upsertions = [new() { Name = "guest", Mechanism = 1, Iterations = 4096, Salt = salt, SaltedPassword = salted }] }, 0);
        TestPartition partition = await brokers.CreateAsync("2,1") with { User = "guest" };

        (await partition.MoveAsync([1, 3])).ShouldBe(ClusterAuthorizationFailed);
        (await partition.ElectAsync()).ErrorCode.ShouldBe(ClusterAuthorizationFailed);
        (await brokers.ConfigureAsync(AdminCalls.OfBroker, "1", [$"{Rate}=1"], "guest")).ShouldBe(ClusterAuthorizationFailed);
        (ProduceResponse.Partition written, _) = await partition.ProduceAsync(1);
        (FetchResponse.Partition read, _) = await partition.FetchAsync(1, lastEpoch: 0);

        (written.ErrorCode, written.CurrentLeader).ShouldBe((TopicAuthorizationFailed, null));
        (read.ErrorCode, read.CurrentLeader).ShouldBe((TopicAuthorizationFailed, null));
        (await partition.ShowAsync()).ReplicaNodes.ShouldBe([2, 1]);
        (await brokers.SettingsAsync(AdminCalls.OfBroker, "1")).ShouldNotContainKey(Rate);
    }

    [Fact]
    public async Task Moves_elections_and_throttles_are_audited()
    {
        TestPartition partition = await brokers.CreateAsync("1,2");

        await partition.MoveAsync([2, 1]);
        await partition.ElectAsync();
        await brokers.ConfigureAsync(AdminCalls.OfBroker, "1", [$"{Rate}=123456"]);
        await brokers.ConfigureAsync(AdminCalls.OfBroker, "1", [Rate]);

        await AwaitEventAsync("move_replicas", partition.Topic, "to 2, 1");
        await AwaitEventAsync("elect_leaders", partition.Topic);
        await AwaitEventAsync("change_cluster_settings", $"broker.1.{Rate}=123456");
    }

    private Task AwaitEventAsync(params string[] parts) => Eventually.TrueAsync(
        () => File.ReadLines(brokers.Cluster.Site.PathOf(brokers.RackOf(1), "audit.jsonl")).Any(line => parts.All(line.Contains)), parts[0]);
}
