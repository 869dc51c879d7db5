using StreamHouse.Contracts;
using StreamHouse.Contracts.Topics;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;

namespace StreamHouse.Simulation.Actors;

/// <summary>Reads a compacted partition in small steps, from its start or from any offset, again and again.</summary>
internal sealed class KeyedReaderActor(SimWorld world, CompactionModel model, string name, TopicPartition partition) : Actor(world, name)
{
    protected override async Task RunAsync()
    {
        long offset = 0;
        while (!Finishing)
        {
            try
            {
                (long from, int bytesMax) = (offset, Random.Between(1, 4000));
                Fetched fetched = await Link.Connection.CallAsync(
                    b => Requests.FetchAsync(b, partition, from, bytesMax, TimeSpan.FromSeconds(1)), TimeSpan.FromSeconds(20));
                if (fetched.Error == BrokerErrorCode.DataDamaged)
                {
                    throw new InvariantException($"{Name} cannot read offset {from}: {fetched.Message}");
                }
                if (fetched.Error != BrokerErrorCode.None)
                {
                    await Link.AfterFailureAsync();
                }
                else if (fetched.Batches.Length == 0 || Random.Chance(0.05))
                {
                    offset = Random.Chance(0.5) ? 0 : Random.Next((int)model.End + 1);
                }
                else
                {
                    (List<KeyedRecord> records, offset) = KeyedRecord.Read(fetched.Batches);
                    model.Read(from, offset, records);
                }
                await PauseAsync(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(1));
            }
            catch (Exception e) when (ClientLink.IsFailure(e))
            {
                await Link.AfterFailureAsync();
            }
        }
    }
}
