namespace StreamHouse.IntegrationTests.Kafka;

/// <summary>Clients that people use with Kafka live through a day, side by side on one server that is killed at noon.</summary>
public sealed class DayInTheLifeTests
{
    [Fact]
    [Long("It restarts a process and waits for its clients. CI tests this feature with fewer starts.")]
    public async Task Every_client_gets_through_the_day_with_all_its_records()
    {
        await KafkaTools.RequireAsync();
        await using KafkaServer server = await KafkaServer.StartAsync(isRecorded: false);
        await using ClientDay kafkajs = new("kafkajs", ClientProcess.StartScript("day-kafkajs.cjs", server.Bootstrap));
        await using ClientDay platformatic = new("platformatic", ClientProcess.StartScript("day-platformatic.mjs", server.Bootstrap));
        await using ClientDay python = new("kafka-python", ClientProcess.StartScript("day_kafka_python.py", server.Bootstrap));
        await using ClientDay installed = new("librdkafka", ClientProcess.StartScript("day_confluent.py", server.Bootstrap));
        await using ClientDay newest = new("librdkafka-2.16", ClientProcess.StartScript("day_confluent.py", server.Bootstrap, "librdkafka-2.16"));
        ClientDay[] days = [kafkajs, platformatic, python, installed, newest];

        await TogetherAsync(days, day => day.MorningAsync());
        await server.RestartAsync(kill: true);
        await TogetherAsync(days, day => day.AfternoonAsync());
        await TogetherAsync(days, day => day.EveningAsync());
    }

    private static async Task TogetherAsync(ClientDay[] days, Func<ClientDay, Task> part)
    {
        string?[] failures = await Task.WhenAll(days.Select(async day =>
        {
            try
            {
                await part(day);
                return null;
            }
#pragma warning disable CA1031 // One client's failure must not hide that of another.
            catch (Exception e)
#pragma warning restore CA1031
            {
                return $"{day.Name}: {e.Message}";
            }
        }));
        failures.Where(failure => failure is not null).ShouldBeEmpty();
    }
}
