using System.Diagnostics;
using System.Globalization;
using StreamHouse.ConfluentBenchmark;

// Counts the orders of a topic as a member of a new group, and prints the rate of the second half.
if (args is ["handlers", string kind, string server, string orders])
{
    Console.WriteLine((long)await TypedHandlers.MeasureAsync(kind, server, int.Parse(orders, CultureInfo.InvariantCulture)));
    return 0;
}

// Writes records of 100 bytes to one partition, and reads them. Prints both rates. An address with "http://" chooses StreamHouse's client.
if (args is not [string address, string topic, string number] || !int.TryParse(number, CultureInfo.InvariantCulture, out int count))
{
    await Console.Error.WriteLineAsync(
        "usage: ADDRESS TOPIC COUNT | handlers streamhouse|queue|confluent|confluent-default|serializer ADDRESS COUNT");
    return 2;
}
await using IMeasuredClient client =
    address.StartsWith("http://", StringComparison.Ordinal) ? new NativeClient(address, topic) : new ConfluentClient(address, topic);
double produced = await RateOfAsync(client.ProduceAsync);
double consumed = await RateOfAsync(client.ConsumeAsync);
Console.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{{\"produce\": {produced:F0}, \"consume\": {consumed:F0}}}"));
return 0;

// The first pass connects and compiles.
async Task<double> RateOfAsync(Func<int, Task> work)
{
    await work(count);
    long began = Stopwatch.GetTimestamp();
    await work(count);
    return count / Stopwatch.GetElapsedTime(began).TotalSeconds;
}
