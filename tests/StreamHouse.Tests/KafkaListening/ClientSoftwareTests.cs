using StreamHouse.FrontEnds.Kafka.Clients;

namespace StreamHouse.Tests.KafkaListening;

public sealed class ClientSoftwareTests
{
    [Theory]
    [InlineData("librdkafka", "2.0.2", "2.0.2")]
    [InlineData("confluent-kafka-python", "2.6.0-librdkafka-2.6.1", "2.6.1")]
    [InlineData("confluent-kafka-go", "1.9.2-librdkafka-v1.9.2-RC1", "1.9.2")]
    [InlineData("librdkafka", "unknown", "0.0")]
    [InlineData("apache-kafka-java", "3.7.0", null)]
    public void Librdkafka_is_recognized_also_below_its_bindings(string name, string release, string? version) =>
        new ClientSoftware(name, release).Librdkafka?.ToString().ShouldBe(version);
}
