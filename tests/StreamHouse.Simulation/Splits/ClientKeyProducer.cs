using StreamHouse.Client;
using StreamHouse.Client.Transport;
using StreamHouse.Records;
using StreamHouse.Simulation.Actors;
using StreamHouse.Simulation.Checkers;
using StreamHouse.Simulation.World;
using StreamHouse.Simulation.World.Nodes;

namespace StreamHouse.Simulation.Splits;

/// <summary>
/// An application with the .NET client's <see cref="Producer"/>. It never waits for a record before the next one, and never hears of a split.
/// </summary>
internal sealed class ClientKeyProducer(SimWorld world, KeyModel model, string name, string topic) : Actor(world, name)
{
    private readonly HashSet<int> _open = [];

    protected override async Task RunAsync()
    {
        ProducerOptions options = new()
        {
            BatchRecordsMax = Random.Between(1, 8),
            BufferBytesMax = Random.Chance(0.3) ? 400 : 1 << 20,
            InFlightPerPartitionMax = Random.Between(1, ProducerOptions.IdempotentInFlightMax),
            Linger = TimeSpan.FromMilliseconds(Random.Between(0, 200)),
            RequestTimeout = TimeSpan.FromSeconds(Random.Between(2, 10)),
            DeliveryTimeout = TimeSpan.FromSeconds(Random.Chance(0.3) ? Random.Between(5, 20) : 120),
            MetadataAgeMax = TimeSpan.FromSeconds(Random.Between(5, 60)),
        };
        SimLoggers log = new(Process);
        Producer producer = new(
            new SimClientTransport(World, Process), new ServerState("cluster", log, Process.Clock), options, Process.Clock,
            new Random(Random.Next(int.MaxValue)), log);

        // A producer that pauses learns of a split only by a refusal.
        for (TimeSpan pauseMax = TimeSpan.FromSeconds(Random.Pick([1, 3, 10])); !Finishing; await PauseAsync(TimeSpan.Zero, pauseMax))
        {
            for (int count = Random.Between(1, 16); count > 0; count--)
            {
                _ = SendAsync(producer, model.Make(Name, Random, World.Kernel.Now));
            }
            if (Random.Chance(0.2))
            {
                await CheckFlushAsync(producer);
            }
        }
        await CheckFlushAsync(producer);
        await producer.DisposeAsync();
    }

    private async Task CheckFlushAsync(Producer producer)
    {
        await producer.FlushAsync();
        await PauseAsync(TimeSpan.FromMilliseconds(1), TimeSpan.FromMilliseconds(2));
        if (_open.Count > 0)
        {
            throw new InvariantException($"The flush of {Name} has ended before record {_open.Min()}.");
        }
    }

    private async Task SendAsync(Producer producer, KeyedRecord record)
    {
        _open.Add(record.Number);
        try
        {
            RecordMetadata stored = await producer.SendAsync(topic, new OptionalBytes(record.KeyBytes), new OptionalBytes(record.Value));
            record.Acknowledged = (stored.Partition, stored.Offset, World.Kernel.Now);
            World.Kernel.Trace.Add(Name, $"{record.Number} is at {stored.Offset} of {stored.Partition}");
        }
        catch (StreamHouseException e) when (e.IsOutcomeUnknown || e.IsRetriable)
        {
            record.IsRefused = !e.IsOutcomeUnknown;
            World.Kernel.Trace.Add(Name, $"{record.Number} failed: {e.Message}");
        }
        catch (Exception e)
        {
            World.Kernel.Fail(new InvariantException($"{Name} was refused for {record}: {e}"));
        }
        _open.Remove(record.Number);
    }
}
