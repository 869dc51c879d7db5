using StreamHouse.Tests.Sites;
using StreamHouse.Tests.Support;

namespace StreamHouse.IntegrationTests.KafkaAdmin;

/// <summary>Administers a real server with kafka-python and checks its report of each step.</summary>
public sealed class KafkaPythonAdminTests
{
    private const string Python = "/usr/bin/python3";

    [Fact]
    public async Task Topics_configs_offsets_and_groups_are_administered()
    {
        RequiredTools.Require(Python, "/usr/lib/python3/dist-packages/kafka/__init__.py");
        await using EmbeddedServer server = await TestSite.Quiet.StartEmbeddedAsync();

        string told = await Tool.OutputAsync(Python, [Path.Combine(AppContext.BaseDirectory, "KafkaAdmin", "admin.py"), server.Kafka]);

        told.Split('\n', StringSplitOptions.RemoveEmptyEntries).ShouldBe(
        [
            """["create", [["admin", 0]]]""",
            """["invalid", "InvalidTopicError"]""",
            """["partitions", 3]""",
            """["setting", "60000"]""",
            """["compact", "compact"]""",
            """["altered", ["2048", "604800000"]]""",
            """["broker", ["true"]]""",
            """["cluster", [1]]""",
            """["consumed", [0, 1, 2, 3, 4, 5, 6, 7, 8, 9]]""",
            """["by time", 1]""",
            """["ends", [0, 3]]""",
            """["group", ["Stable", "consumer", 1]]""",
            """["groups", [["group", "consumer"]]]""",
            """["offsets", [[0, 4], [1, 3], [2, 3]]]""",
            """["deleted groups", [["group", "NoError"], ["nope", "GroupIdNotFoundError"]]]""",
            """["topics", []]""",
        ]);
    }
}
