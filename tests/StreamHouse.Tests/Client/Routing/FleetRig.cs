using StreamHouse.Client;
using StreamHouse.Client.Routing;

namespace StreamHouse.Tests.Client.Routing;

/// <summary>Clients that reach the engine through several servers.</summary>
public abstract class FleetRig : ClientRig
{
    protected FleetRig(bool forwardsAll) => Fleet = new(this) { ForwardsAll = forwardsAll };

    internal ScriptedFleet Fleet { get; }

    internal RoutedTransport Connect(string[] addresses, string zone = "", int seed = 1) =>
        new(new StreamHouseClientOptions { Addresses = addresses, Zone = zone }, Fleet.Connect, Time, new Random(seed));

    internal Producer NewProducer(RoutedTransport transport) => NewProducer(null, transport);

    /// <summary>Returns a consumer of all records.</summary>
    internal Consumer NewConsumer(RoutedTransport transport)
    {
        Consumer consumer = NewConsumer(null, transport);
        consumer.Assign(Topic, ConsumerStart.Earliest);
        return consumer;
    }

    /// <summary>Sends "x" to one partition after another.</summary>
    internal void Send(Producer producer, params int[] partitions)
    {
        foreach (int partition in partitions)
        {
            Time.Await(SendAsync(producer, "x", partition));
        }
    }
}
