using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka;
using StreamHouse.Kafka.Messages;
using StreamHouse.Services.Security.Rights;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.KafkaListening;
using StreamHouse.Tests.Security;

namespace StreamHouse.Tests.Transactions;

/// <summary>Produce 13 names topics by their ids.</summary>
public sealed class ProduceByIdTests
{
    [Fact]
    public async Task Each_id_gets_its_own_answer_and_a_refusal_hides_the_name()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        TopicDescription allowed = await rig.Engine.CreateTopicAsync("allowed"), secret = await rig.Engine.CreateTopicAsync("secret");
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Write, ResourceType.Topic, "allowed"));
        using RawClient client = await rig.ConnectAsync("alice");
        Guid unknown = Guid.NewGuid();
        ProduceRequest request = new()
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData =
            [
                .. ((Guid[])[allowed.Id.Value, secret.Id.Value, unknown, Guid.Empty, allowed.Id.Value]).Select((id, i) => new ProduceRequest.Topic
                {
                    TopicId = id, PartitionData = [new() { Records = EngineRig.Batch([$"v{i}"]) }],
                }),
            ],
        };

        ProduceResponse response = await client.CallAsync<ProduceRequest, ProduceResponse>(request, 13);

        response.Responses.Select(t => (t.TopicId, t.PartitionResponses.Single().ErrorCode)).ShouldBe(
        [
            (allowed.Id.Value, KafkaErrorCode.None), (secret.Id.Value, KafkaErrorCode.TopicAuthorizationFailed),
            (unknown, KafkaErrorCode.UnknownTopicId), (Guid.Empty, KafkaErrorCode.UnknownTopicId),
        ]);
        response.Responses[1].PartitionResponses[0].ErrorMessage.ShouldNotBeNull().ShouldNotContain("secret");
        (await rig.Engine.ReadAllAsync(allowed)).ShouldBe(["0:v4"]);
    }
}
