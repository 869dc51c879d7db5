using StreamHouse.Broker.Segments;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Partitions;
using StreamHouse.Contracts.Topics;
using StreamHouse.Storage.Checkpoints;

namespace StreamHouse.Tests.Engine;

/// <summary>A deletion uploads the tail first, so that an undelete has it. These engines write no checkpoint, which would upload it too.</summary>
public sealed class LastUploadTests
{
    [Fact]
    public async Task Deletion_uploads_the_tail_and_holds_appends_after_its_caller_has_gone()
    {
        await using EngineRig rig = await StartAsync(flushInterval: TimeSpan.FromHours(1));
        TopicDescription topic = await rig.CreateTopicAsync();
        await rig.AppendAsync(topic, "a", "b");
        rig.Objects.Close();

        await Should.ThrowAsync<OperationCanceledException>(rig.Broker.TopicAdmin.DeleteAsync(topic.Id, new CancellationToken(true)));
        Task<AppendResult> late = rig.Append(topic, EngineRig.Batch(["c"]));
        rig.Objects.Open();

        (await late).Error.ShouldNotBe(BrokerErrorCode.None);
        rig.Objects.Puts.ShouldBe(1);
    }

    [Fact]
    public async Task Deletion_waits_for_the_retry_of_a_failed_upload()
    {
        await using EngineRig rig = await StartAsync(flushInterval: TimeSpan.FromMilliseconds(10));
        TopicDescription topic = await rig.CreateTopicAsync();
        rig.Objects.Failing = (new ObjectStoreException("away") { IsTransient = true }, false);
        await rig.AppendAsync(topic, "a", "b");
        await Eventually.TrueAsync(() => rig.Objects.Puts > 1);

        Task deleting = rig.Broker.TopicAdmin.DeleteAsync(topic.Id, CancellationToken.None);
        rig.Objects.Failing = null;
        await deleting;

        (await rig.Store.ReadLeasesAsync([new(topic.Id, 0)], CancellationToken.None)).Single().EndOffset.ShouldBe(2);
    }

    private static async Task<EngineRig> StartAsync(TimeSpan flushInterval)
    {
        EngineRig rig = await EngineRig.StartAsync(
            EngineRig.Options with { LocalUploads = EngineRig.Options.LocalUploads with { FlushInterval = flushInterval } });
        rig.NextExports = new TableExports((_, _) => throw new NotSupportedException(), key: null, TimeProvider.System) { LeadsMetadata = () => false };
        await rig.RestartAsync();
        return rig;
    }
}
