using System.CommandLine;
using StreamHouse.Records.Partitioning;

namespace StreamHouse.Cli.Shell;

/// <summary>Creates the option <c>--partitioner</c>.</summary>
internal static class PartitionerOption
{
    /// <param name="absent">What applies without the option.</param>
    public static Option<KeyHash?> Create(string absent) => new("--partitioner")
    {
        Description = $"How keys map to partitions: murmur2 as in Java, crc32 as in librdkafka and kcat. Default: {absent}",
        HelpName = "murmur2|crc32",
        CustomParser = result => result.Read(
            text => KeyPartitioner.FindHash(text) ?? throw new FormatException($"--partitioner must be murmur2 or crc32, not '{text}'.")),
    };
}
