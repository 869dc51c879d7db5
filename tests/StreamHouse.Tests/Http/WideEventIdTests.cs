using System.Buffers;
using System.Net;
using System.Text;
using StreamHouse.Contracts;
using StreamHouse.FrontEnds.Http.Events;

namespace StreamHouse.Tests.Http;

public sealed class WideEventIdTests : HttpApiTest
{
    private const string Events = "/v1/topics/t/events?from=earliest";

    [Fact]
    public async Task Id_of_many_partitions_is_short_and_resumes_like_one_of_the_last_release()
    {
        await Server.CreateTopicAsync("t", 200);
        (await Server.PostAsync("/v1/topics/t/records", """{"records":[{"value":"a","partition":150},{"value":"b","partition":150}]}"""))
            .Status.ShouldBe(HttpStatusCode.OK);

        string id = (await ReadFirstAsync(null)).Id;

        id.Length.ShouldBeLessThan(400);
        (await ReadFirstAsync(id)).Value.ShouldBe("b");
        string former = string.Join(',', Enumerable.Range(0, 200).Select(partition => $"{partition}:{(partition == 150 ? 1 : 0)}"));
        Faults.HasOlderServers = true;
        ServerEvent plain = await ReadFirstAsync(former);
        (plain.Value, plain.Id).ShouldBe(("b", former.Replace("150:1", "150:2", StringComparison.Ordinal)));
    }

    [Fact]
    public void Packed_form_keeps_its_bytes_and_all_positions()
    {
        int[] partitions = [0, 1, 2, 7, int.MaxValue];
        EventPosition[] positions = [new(15, 3), new(12, 3), new(-1, -1), new(long.MaxValue, 3), new(0, 3)];
        ArrayBufferWriter<byte> output = new();

        PackedPositions.Write(partitions, positions, output);

        string id = Encoding.ASCII.GetString(output.WrittenSpan);
        id.ShouldBe("~AAQGHgUAAgEZCAIG____________Ae7___8PAgb9__________8B");
        EventId.Parse(id).Positions.Select(pair => (pair.Key, pair.Value)).ShouldBe(partitions.Zip(positions));
    }

    [Theory]
    [InlineData("~")]
    [InlineData("~!")]
    [InlineData("~AAQGHg")] // A run lacks an offset.
    [InlineData("~AAIGAw")] // The offset is -2.
    [InlineData("~AQIGAA")] // The partition is -1.
    public void Malformed_id_is_refused(string id) =>
        Should.Throw<BrokerException>(() => EventId.Parse(id)).Code.ShouldBe(BrokerErrorCode.InvalidRequest);

    private async Task<ServerEvent> ReadFirstAsync(string? lastId)
    {
        await using EventStream events = await EventStream.OpenAsync(Server, Events, lastId);
        return (await events.ReadAsync())!;
    }
}
