using StreamHouse.Contracts.Queues;
using StreamHouse.Simulation.Actors;

namespace StreamHouse.Simulation.Queues;

/// <summary>Takes records and settles them. It is sometimes slow, fails or dies, and it never finishes a poison record.</summary>
/// <param name="queue">The queue.</param>
/// <param name="name">Its name.</param>
/// <param name="risk">The chance of each mishap until the world is healed.</param>
internal sealed class QueueWorker(QueueRun queue, string name, double risk) : Actor(queue.World, name)
{
    // These accepts travel with the next take.
    private readonly List<Delivery> _accepted = [];

    protected override async Task RunAsync()
    {
        SettlementKind kind = Random.Pick([SettlementKind.Receipt, SettlementKind.Receipt, SettlementKind.Session]);
        while (!Finishing)
        {
            TakeTerms terms = new(0, Random.Between(1, 5), Random.Pick([1, 1 << 20, 1 << 20]))
            {
                IsStrict = Random.Chance(0.8),
                Lock = TimeSpan.FromSeconds(World.IsHealed ? 0.3 : Random.Pick([0.3, 1, 4])),
            };
            List<Delivery>? held = await queue.Client.TakeAsync(terms, TimeSpan.FromSeconds(Random.Pick([0, 1, 3, 6])), _accepted);
            _accepted.Clear();
            await (held is [_, ..] ? WorkAsync(held, kind) : queue.WaitAsync(0.1 + (Random.NextDouble() / 2)));
        }
    }

    private bool HasMishap() => !World.IsHealed && Random.Chance(risk);

    private async Task WorkAsync(List<Delivery> held, SettlementKind kind)
    {
        foreach (Delivery delivery in held.OrderBy(_ => Random.Next(100)))
        {
            if (delivery.Job.IsPoison ? Random.Chance(0.5) : HasMishap())
            {
                _accepted.Clear();
                await (kind == SettlementKind.Receipt ? Task.CompletedTask
                    : queue.Client.CloseAsync(held, Random.Pick([SettlementKind.Closed, SettlementKind.Disconnected])));
                return;
            }
            await PauseAsync(TimeSpan.Zero, TimeSpan.FromMilliseconds(World.IsHealed ? 10 : 300));
            for (int steps = HasMishap() ? Random.Between(1, 3) : 0; steps > 0 && !World.IsHealed; steps--)
            {
                await queue.WaitAsync(0.6 * delivery.Lock.TotalSeconds);
                await (Random.Chance(0.5) ? queue.Client.SettleAsync(delivery, AcknowledgeType.Renew, kind) : Task.CompletedTask);
            }
            await SettleAsync(delivery, kind);
        }
    }

    private async Task SettleAsync(Delivery delivery, SettlementKind kind)
    {
        AcknowledgeType verdict = !delivery.Job.IsPoison && !HasMishap() ? AcknowledgeType.Accept
            : Random.Chance(0.3) ? AcknowledgeType.Reject : AcknowledgeType.Release;
        if (verdict == AcknowledgeType.Accept && kind == SettlementKind.Session)
        {
            _accepted.Add(delivery);
            return;
        }
        delivery.Delay = verdict == AcknowledgeType.Release && kind == SettlementKind.Receipt && Random.Chance(0.3)
            ? TimeSpan.FromMilliseconds(Random.Next(1500)) : null;
        for (int attempts = 0; attempts < 3 && !await queue.Client.SettleAsync(delivery, verdict, kind); attempts++)
        {
            await queue.WaitAsync(0.2);
        }
    }
}
