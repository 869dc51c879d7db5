using System.Text;
using System.Text.Json.Nodes;
using StreamHouse.Broker.Mirroring.Following;
using StreamHouse.Cli.Mirrors;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Administration;
using StreamHouse.Contracts.Mirrors;
using StreamHouse.Rpc.V1;
using StreamHouse.Services.Messages;

namespace StreamHouse.Tests.Cli;

public sealed class MirrorOutputTests
{
    [Fact]
    public void States_and_modes_have_the_same_numbers_in_the_broker_the_protocol_and_the_client()
    {
        Numbered<CopyState>().ShouldBe(Numbered<MirroringState>());
        Numbered<PromotionMode>().ShouldBe(Numbered<Promotion>());

        static string[] Numbered<T>() where T : struct, Enum => [.. Enum.GetValues<T>().Select(value => $"{value:D} {value}")];
    }

    [Fact]
    public void Loss_of_a_partition_that_has_never_seen_its_source_is_unknown()
    {
        MirrorPartitionInfo[] partitions = [ReportViews.Of(0, MirroringState.Promoted, 3, 10), ReportViews.Of(1, MirroringState.Promoted, 0, -1)];
        MirrorsInfo found = Receive(new([], [new("orders", "east", "orders", MirroringState.Promoted, null) { Partitions = partitions }], [], []));

        found.Mirrors[0].Partitions.Select(partition => MirrorOutput.IfKnown(partition, partition.StrayOffsets)).ShouldBe(["7", "unknown"]);
        JsonNode.Parse(JsonOutput.Document(found.Mirrors[0]))!["partitions"]![1]!["sourceOffset"].ShouldBeNull();
    }

    [Fact]
    public void Texts_of_a_source_cannot_steer_the_terminal()
    {
        const string Foreign = "[red]\e[2J\nforged";
        MirrorPartitionInfo[] partitions = [new(0, MirroringState.Waiting, 0, null, 0, TimeSpan.FromSeconds(1.5), 0, Foreign)];
        MirrorsInfo found = Receive(new(
            [new("east", "a:1")], [new("orders", "east", Foreign, MirroringState.Waiting, Foreign) { Partitions = partitions }],
            [new("east", ".*", Foreign)],
            [new("carts", "east", "lww", MirroringState.Waiting, Foreign) { Partitions = partitions }]));
        using MemoryStream output = new();
        Terminal terminal = new() { Input = Stream.Null, Output = output, Error = TextWriter.Null };

        MirrorOutput.WriteList(terminal, found);
        MirrorOutput.WriteDetails(terminal, found);

        string text = Encoding.UTF8.GetString(output.ToArray());
        text.ShouldContain("[red]");
        text.ShouldNotContain('\e');
        text.ShouldNotContain("\nforged");
    }

    private static MirrorsInfo Receive(MirrorsInfo overview) => MirrorConversions.ToInfo(overview.ToMessage());
}
