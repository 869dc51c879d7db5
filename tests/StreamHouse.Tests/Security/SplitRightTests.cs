using StreamHouse.Client;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Tests.Security;

public sealed class SplitRightTests
{
    [Fact]
    public async Task Asking_for_automatic_splits_needs_the_right_to_add_partitions()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.ClientOf("admin").Admin.CreateTopicAsync(new NewTopic("hot"), Ct);
        await rig.SetAclsAsync(
            SecuredRig.Allow("alice", AclOperation.AlterConfigs, ResourceType.Topic, "hot"),
            SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "hot"));

        (await Should.ThrowAsync<StreamHouseException>(() => SetAsync("alice", 8))).Code.ShouldBe(StreamHouseErrorCode.TopicNotAuthorized);
        await SetAsync("admin", 8);
        await SetAsync("alice", 4);

        Task SetAsync(string user, int partitions) => rig.ClientOf(user).Admin.AlterTopicAsync(
            "hot", new TopicChanges { SetConfig = new Dictionary<string, string> { ["streamhouse.split.max.partitions"] = $"{partitions}" } }, Ct);
    }
}
