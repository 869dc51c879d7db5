using System.Text.Json;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Security.Rights;

namespace StreamHouse.Tests.Security;

public sealed class HiddenSettingsTests
{
    [Fact]
    public async Task A_user_who_may_not_see_settings_cannot_tell_the_cleanup_policy()
    {
        await using SecuredRig rig = await SecuredRig.StartAsync();
        await rig.SetAclsAsync(SecuredRig.Allow("alice", AclOperation.Describe, ResourceType.Topic, "*"));

        (await ReadUnusedAsync(rig, "compact")).ShouldBe(await ReadUnusedAsync(rig, "delete"));
    }

    private static async Task<string> ReadUnusedAsync(SecuredRig rig, string policy)
    {
        await rig.Engine.Broker.TopicAdmin.CreateAsync(policy, 1, null, TopicConfig.Parse([KeyValuePair.Create("cleanup.policy", policy)]), Ct);
        string topic = await rig.HttpOf("alice").GetStringAsync(new Uri($"/v1/topics/{policy}", UriKind.Relative), Ct);
        return JsonElement.Parse(topic).GetProperty("unusedConfig").GetRawText();
    }
}
