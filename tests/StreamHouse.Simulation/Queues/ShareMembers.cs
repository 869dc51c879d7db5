using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Scenarios;

namespace StreamHouse.Simulation.Queues;

/// <summary>
/// Share consumers that fetch ahead from three healthy servers. First they come and go, and then they stay and are slow. No job fails, so each
/// must be handled once, and none may die.
/// </summary>
internal sealed class ShareMembers : Scenario
{
    private const int Partitions = 6;

    public override string Name => "share members";

    public override bool AuditsLeftovers => true;

    public override async Task RunAsync(SimRun run)
    {
        await SharedCluster.StartAsync(run, 3);
        run.Heal();
        QueueRun queue = new(run);
        queue.Model.Limit = 5;
        await queue.PrepareAsync(Partitions, Durability.Object);
        await queue.CreateAsync();
        Audit audit = new(queue);

        await audit.ProduceAsync(run.Random.Between(5, 9));
        await audit.RunAsync(run.Random.Between(1, 4), slot => ComeAndGoAsync(queue, audit, slot));

        ShareConsumer[] slow = [.. Enumerable.Range(0, Partitions).Select(slot => new ShareConsumer(queue, $"slow{slot}", recordsMax: 1))];
        foreach (ShareConsumer consumer in slow)
        {
            await consumer.BeatAsync();
        }
        await audit.ProduceAsync(3);
        await audit.RunAsync(slow.Length, async slot =>
        {
            while (!audit.IsDone)
            {
                audit.Note(await slow[slot].WorkAsync(seconds: 6));
            }
        });
    }

    private static async Task ComeAndGoAsync(QueueRun queue, Audit audit, int slot)
    {
        for (int number = 0; !audit.IsDone; number++)
        {
            ShareConsumer consumer = new(queue, $"brief{slot}.{number}", recordsMax: 10);
            for (int jobs = queue.Run.Random.Between(1, 4); jobs > 0; jobs--)
            {
                audit.Note(await consumer.WorkAsync(seconds: 0.1));
            }
            await consumer.CloseAsync();
        }
    }

    private sealed class Audit(QueueRun queue)
    {
        private readonly HashSet<int> _handled = [];

        public bool IsDone => _handled.Count == queue.Model.Jobs.Count;

        public async Task ProduceAsync(int jobsEach)
        {
            for (int partition = 0; partition < Partitions; partition++)
            {
                await queue.Producer.SendAsync(partition, [.. Enumerable.Range(0, jobsEach).Select(_ => queue.Model.Make(null))]);
            }
        }

        public void Note(int? job) => Require(job is null || _handled.Add(job.Value), $"Record {job} is handled twice.");

        /// <summary>Runs workers until they end.</summary>
        public async Task RunAsync(int workers, Func<int, Task> work)
        {
            int running = workers;
            foreach (int slot in Enumerable.Range(0, workers))
            {
                queue.Kernel.World.Start(async () =>
                {
                    await work(slot);
                    running--;
                });
            }
            for (TimeSpan began = queue.Kernel.Now; running > 0; await queue.WaitAsync(2))
            {
                Job? dead = queue.Model.Jobs.Find(queue.Model.IsDead);
                Require(dead is null, $"No worker has failed, but {dead} is dead.");
                Require(queue.Kernel.Now - began < TimeSpan.FromMinutes(3), $"The workers have handled only {_handled.Count} records.");
            }
        }
    }
}
