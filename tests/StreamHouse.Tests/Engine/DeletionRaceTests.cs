using Microsoft.Extensions.Logging;
using StreamHouse.Broker;
using StreamHouse.Broker.Metadata;
using StreamHouse.Broker.NodeLogs;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Engine;

/// <summary>The metadata deletes a topic and refuses a commit of its records, before the engine has closed its partitions.</summary>
public sealed class DeletionRaceTests
{
    private static readonly BrokerOptions SmallLog = EngineRig.Options with
    {
        NodeLog = new NodeLogOptions { FileBytes = 256 << 10, FilesMax = 3 },
        LocalUploads = EngineRig.Options.LocalUploads with { FlushInterval = TimeSpan.FromMilliseconds(1) },
    };

    [Fact]
    public async Task Node_log_frees_the_records_of_the_topic()
    {
        await using EngineRig rig = await EngineRig.StartAsync(SmallLog);
        await DeleteDuringCommitAsync(rig);

        // These records need each file of the log twice.
        TopicDescription other = await rig.CreateTopicAsync("other");
        for (int offset = 0; offset < 15; offset++)
        {
            (await rig.AppendAsync(other, new string('x', 100_000))).ShouldBe(offset);
        }
    }

    [Fact]
    public async Task No_lease_is_reported_as_lost()
    {
        using LogLines errors = new() { LevelMin = LogLevel.Error };
        await using EngineRig rig = await EngineRig.StartAsync(SmallLog, loggers: errors);

        await DeleteDuringCommitAsync(rig);

        errors.All.ShouldBeEmpty();
    }

    [Fact]
    public async Task No_lease_is_reported_as_lost_if_another_server_deletes_the_topic()
    {
        using LogLines warnings = new() { LevelMin = LogLevel.Warning };
        await using (EngineRig rig = await EngineRig.StartAsync(SmallLog, loggers: warnings))
        {
            TopicDescription topic = await rig.CreateTopicAsync(durability: Durability.Object);
            TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
            rig.Metadata.BeforeCommit = _ => rig.Store.DeleteTopicAsync(topic.Id, CancellationToken.None);
            rig.Metadata.AfterLeaseRead = () => Task.FromResult(asked.TrySetResult());

            (await rig.Append(topic, EngineRig.Batch(["a"]))).Error.ShouldNotBe(BrokerErrorCode.None);
            await asked.Task.WaitAsync(Eventually.Limit, TestContext.Current.CancellationToken);
        }

        warnings.All.ShouldBeEmpty();
    }

    private static async Task DeleteDuringCommitAsync(EngineRig rig)
    {
        TopicDescription topic = await rig.CreateTopicAsync();
        TaskCompletionSource committing = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource deleted = new(TaskCreationOptions.RunContinuationsAsynchronously);
        rig.Metadata.BeforeCommit = _ =>
        {
            committing.TrySetResult();
            return deleted.Task;
        };
        await rig.AppendAsync(topic, "a");
        await committing.Task;
        rig.Metadata.OnCall = method =>
        {
            if (method == nameof(ITopicStore.DeleteTopicAsync))
            {
                rig.Store.DeleteTopicAsync(topic.Id, CancellationToken.None).GetAwaiter().GetResult();
                deleted.SetResult();
                Eventually.True(() => rig.Status(topic).HighWatermark != 1);

                // The engine learns of the deletion before its next change of a topic.
                throw new MetadataUnavailableException("The reply is lost.");
            }
        };
        await Should.ThrowAsync<BrokerException>(() => rig.Broker.TopicAdmin.DeleteAsync(topic.Id, CancellationToken.None));
    }
}
