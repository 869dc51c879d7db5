using StreamHouse.Contracts.Queues;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;
using StreamHouse.Simulation.World.Metadata;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Queues;

/// <summary>The steps of which the incidents of queues consist.</summary>
internal static class QueueScript
{
    /// <summary>Starts one server or a fleet of two, with a topic of one partition.</summary>
    public static async Task StartAsync(this QueueRun queue, bool isFleet)
    {
        await (isFleet ? SharedCluster.StartAsync(queue.Run, 2) : SingleNode.StartAsync(queue.Run));
        await queue.PrepareAsync(1, isFleet ? Durability.Object : Durability.Local);
    }

    public static Task SendAsync(this QueueRun queue, int partition = 0, double? dueInSeconds = null)
    {
        Job job = queue.Model.Make("key");
        job.Due = dueInSeconds is { } seconds ? queue.Kernel.Now + TimeSpan.FromSeconds(seconds) : null;
        return queue.Producer.SendAsync(partition, job);
    }

    /// <summary>Asks once for one record, with a lock of four seconds.</summary>
    public static async Task<Delivery?> TryTakeAsync(this QueueRun queue, double waitSeconds = 0) =>
        (await queue.Client.TakeAsync(new(0, 1, 1 << 20) { Lock = TimeSpan.FromSeconds(4) }, TimeSpan.FromSeconds(waitSeconds), []))
            ?.SingleOrDefault();

    public static async Task<Delivery> TakeAsync(this QueueRun queue)
    {
        Delivery? delivery = await queue.TryTakeAsync(waitSeconds: 10);
        Require(delivery is not null, $"A worker waits in vain for {queue.Model.Jobs.Find(job => job.AcceptedAt is null)}.");
        return delivery!;
    }

    public static async Task HandleAsync(this QueueRun queue, AcknowledgeType verdict = AcknowledgeType.Accept) =>
        await queue.Client.SettleAsync(await queue.TakeAsync(), verdict);

    /// <summary>Ends the leader's session behind its back, and sends all calls to its successor. Returns the former leader.</summary>
    public static async Task<SimNode> DeposeAsync(this QueueRun queue)
    {
        TopicPartition partition = new(queue.Topic.Id, 0);
        SimNode former = await SharedCluster.HolderAsync(queue.Run, partition);
        queue.World.Database.CutOff[former.Process.Name] = TimeSpan.MaxValue;
        await FaultPlan.EndSessionAsync(SimMetadataStore.Connect(queue.World.Database, queue.Kernel.World), former.Broker!.Server.Incarnation);
        queue.Server = await SharedCluster.HolderAsync(queue.Run, partition, former);
        await queue.WaitAsync(0.1);
        return former;
    }

    /// <summary>Gives a deposed leader the metadata back, and sends it a request before it learns the news.</summary>
    public static async Task AtDeposedAsync(this QueueRun queue, SimNode former, Func<Task> request)
    {
        queue.World.Database.CutOff.Clear();
        (SimNode? successor, queue.Server) = (queue.Server, former);
        await request();
        queue.Server = successor;
    }

    public static async Task WithoutMetadataAsync(this QueueRun queue, Func<Task> request)
    {
        queue.World.Database.Faults = new() { FailsBefore = 1 };
        await request();
        await queue.WaitAsync(0.05);
        queue.World.Database.Faults = new();
    }

    /// <summary>Sends a last record, so that the leader must write. Then a sound worker empties the queue.</summary>
    public static async Task FinishAsync(this QueueRun queue)
    {
        queue.Server = null;
        queue.Run.Heal();
        await queue.SendAsync();
        new QueueWorker(queue, "worker", risk: 0).Start();
        await queue.AuditAsync();
    }
}
