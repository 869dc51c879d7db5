using System.Net;
using StreamHouse.Broker.Metadata;
using StreamHouse.Contracts;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Groups;
using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Metrics;
using StreamHouse.Services.Queues;
using StreamHouse.Services.Security;
using StreamHouse.Services.Security.Logins;
using StreamHouse.Tests.Engine;
using StreamHouse.Tests.Security;
using StreamHouse.Tests.Support;

namespace StreamHouse.Tests.Queues;

/// <summary>Interrupts a change of a group's queues before each of its calls of the metadata.</summary>
public sealed class QueueAdminRaceTests
{
    [Fact]
    public void Failed_deletion_leaves_all_of_the_group_or_nothing() => AtEachStep(async step =>
    {
        await Task.WhenAny(step.InterruptAsync(step.DeleteAsync, () => throw new MetadataUnavailableException("away, says the test")));

        bool hasQueue = (await step.ListAsync()).Count > 0;
        (await step.ReadSettingsAsync()).Count.ShouldBe(hasQueue ? 2 : 0, step.Group);
        (await step.Engine.Store.FindGroupAsync(step.Group, Ct) is not null).ShouldBe(hasQueue, step.Group);
    });

    [Fact]
    public void Deletion_of_the_last_queue_spares_one_that_is_created_meanwhile() => AtEachStep(async step =>
    {
        await step.RaceAsync(step.DeleteAsync, () => step.CreateAsync("second"));

        await step.ExpectSecondAsync();
    });

    [Fact]
    public void Creation_keeps_its_settings_while_the_last_queue_is_deleted() => AtEachStep(async step =>
    {
        await step.RaceAsync(() => step.CreateAsync("second"), step.DeleteAsync);

        await step.ExpectSecondAsync();
    });

    [Fact]
    public void Reset_does_not_recreate_a_queue_that_is_deleted_meanwhile() => AtEachStep(async step =>
    {
        await step.RaceAsync(step.TryResetAsync, step.DeleteAsync);

        (await step.ListAsync()).ShouldBeEmpty(step.Group);
    });

    // Each step has a new group, with an ordered queue of the topic "first".
    private static void AtEachStep(Func<Step, Task> test) => OneThread.Simulate(async () =>
    {
        await using EngineRig engine = await EngineRig.StartAsync();
        await using AccessControl access = TestAccess.Open();
        Caller caller = new(access, Login.Anonymous, new Origin(FrontEnd.Http, IPAddress.Loopback));
        await engine.CreateTopicAsync("first");
        await engine.AppendAsync(await engine.CreateTopicAsync("second"), "backlog");
        int number = 0;
        Step step;
        do
        {
            step = new Step(engine, caller, number++);
            await step.CreateAsync("first");
            await test(step);
        }
        while (step.WasReached);

        number.ShouldBeGreaterThan(2);
    });

    private sealed class Step(EngineRig engine, Caller caller, int number)
    {
        public EngineRig Engine => engine;

        public string Group => $"step-{number}";

        public bool WasReached { get; private set; }

        private CheckedQueues Queues => new(engine.Broker, caller);

        public Task DeleteAsync() => Queues.RemoveAsync(Group, Find("first"), Ct);

        public async Task CreateAsync(string topic)
        {
            QueueCreation creation = new(engine.Broker, caller, Group, Find(topic));
            KeyValuePair<string, string>[] ordered = [new(QueueRules.OrderName, "key")];
            try
            {
                await creation.RunAsync(ordered, [], Ct);
            }
            catch (BrokerException e) when (e.Code.IsRetriable())
            {
                await creation.RunAsync(ordered, [], Ct);
            }
        }

        public async Task TryResetAsync()
        {
            try
            {
                await Queues.ResetToTimeAsync(Group, Find("first"), null, QueueStart.Earliest, Ct);
            }
            catch (BrokerException e)
            {
                e.Code.ShouldBe(BrokerErrorCode.UnknownQueue);
            }
        }

        public Task<IReadOnlyList<QueueStatus>> ListAsync() => Queues.ListAsync(Group, null, Ct);

        public async Task<IReadOnlyDictionary<string, string>> ReadSettingsAsync() =>
            ClusterSettings.Read(await engine.Store.ReadSettingsAsync(Ct)).Groups.RowsOf(Group);

        public async Task ExpectSecondAsync()
        {
            (await ListAsync()).Select(queue => (queue.Topic.Name, queue.Counts.Ready)).ShouldBe([("second", 1L)], Group);
            string.Join(' ', (await ReadSettingsAsync()).Values.Order(StringComparer.Ordinal)).ShouldBe("key server", Group);
        }

        /// <summary>Runs a rival as far as it gets while the change waits. It runs afterwards if the change has fewer steps.</summary>
        public async Task RaceAsync(Func<Task> change, Func<Task> rival)
        {
            Task? running = null;
            Task changing = InterruptAsync(change, () => Task.WhenAny(running = rival(), OneThread.PassAsync(1)));
            await Task.WhenAny(changing);
            await (running ?? rival());
            await changing;
        }

        public async Task InterruptAsync(Func<Task> change, Func<Task> interruption)
        {
            int calls = 0;
            await OneThread.IdleAsync();
            engine.Metadata.BeforeCall = () => calls++ == number ? interruption() : Task.CompletedTask;
            try
            {
                await change();
            }
            finally
            {
                (engine.Metadata.BeforeCall, WasReached) = (null, calls > number);
            }
        }

        private TopicDescription Find(string topic) => engine.Broker.Topics.Find(topic)!;
    }
}
