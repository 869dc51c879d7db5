using StreamHouse.Broker.Metadata;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Metadata;

namespace StreamHouse.Simulation.Actors;

/// <summary>Ends sessions of live processes and takes one of their leases. Then it releases the lease, or lets its own session expire.</summary>
internal sealed class FencerActor : Actor
{
    private readonly IMetadataStore _metadata;

    public FencerActor(SimWorld world, string name)
        : base(world, name) => _metadata = SimMetadataStore.Connect(world.Database, Process);

    /// <summary>Number of leases taken.</summary>
    public int Taken { get; private set; }

    protected override async Task RunAsync()
    {
        while (!Finishing)
        {
            await PauseAsync(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(40));
            try
            {
                await FenceOneAsync();
            }
            catch (MetadataUnavailableException)
            {
                // The call may have taken effect or not. Both are allowed.
            }
        }
    }

    private async Task FenceOneAsync()
    {
        // Pick the topic first, because most leases are those of the consumer groups' shards.
        IReadOnlyList<Lease> leases = await _metadata.ListLeasesAsync(CancellationToken.None);
        List<List<Lease>> topics = [.. leases.GroupBy(l => l.Partition.Topic).Select(t => t.ToList())];
        Lease lease = Random.Pick(Random.Pick(topics));
        if (await TakeOver.ForceAsync(_metadata, lease, Name, Random) is not { Holder: { } taker } taken)
        {
            return;
        }
        Taken++;
        World.Kernel.Trace.Add(Name, $"took {lease.Partition} at epoch {taken.Epoch}");
        if (Random.Chance(0.5))
        {
            await PauseAsync(TimeSpan.Zero, TimeSpan.FromSeconds(1));
            await TakeOver.ReleaseAsync(_metadata, taken, taker);
        }
    }
}
