// Copies a topic to another one and changes the values to upper case. Each record is copied exactly once, even if this program or the server is
// killed. Both topics must exist. Start it several times with different instance names, and the processes share the partitions.
//   dotnet run --project samples/ExactlyOnce [addresses] [input] [output] [instance]

using StreamHouse.Client;
using StreamHouse.Samples.ExactlyOnce;

string[] addresses = (args.ElementAtOrDefault(0) ?? "http://127.0.0.1:50051").Split(',');
string input = args.ElementAtOrDefault(1) ?? "quick-start";
string output = args.ElementAtOrDefault(2) ?? "quick-start-upper";
string instance = args.ElementAtOrDefault(3) ?? "first";
string group = $"{input}-to-{output}";

await using StreamHouseClient client = new(new StreamHouseClientOptions { Addresses = addresses });

// An instance keeps its names when it restarts. So it replaces its predecessor at once, and no one waits for a timeout.
await using Producer producer = client.CreateProducer(new ProducerOptions { TransactionalId = $"{group}-{instance}" });
await using Consumer consumer = client.CreateConsumer(new ConsumerOptions
{
    Group = group,
    Membership = new GroupMemberOptions { InstanceId = instance, AutoCommit = false },
});

try
{
    await producer.InitTransactionsAsync();
    await new Copier(consumer, producer, output).RunAsync(input);
    return 0;
}
catch (StreamHouseException e)
{
    // For example, a newer process has the same instance name.
    await Console.Error.WriteLineAsync(e.Message);
    return 1;
}
