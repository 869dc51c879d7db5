using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts.Topics;

namespace StreamHouse.Cli.Topics;

/// <summary>The options of <c>topic create</c> that stand for the settings of an active-active topic. The server checks their values.</summary>
internal sealed class RegionOptions
{
    public Option<string?> Regions { get; } = new("--regions")
    {
        Description = "Makes it active-active: all its regions, also this one. Create it in each of them",
        HelpName = "NAME,NAME",
    };

    public Option<string?> Merge { get; } = new("--merge")
    {
        Description = "How an active-active topic resolves concurrent writes. Cannot be changed later",
        HelpName = "lww|counter|set",
    };

    public Option<string?> Partitioner { get; } = new("--partitioner")
    {
        Description = "How keys map to partitions: murmur2 as Java, crc32 as librdkafka. An active-active topic refuses keys in other partitions",
        HelpName = "murmur2|crc32",
    };

    /// <exception cref="CommandException"><c>--config</c> gives one of the settings another value.</exception>
    public Dictionary<string, string> AddTo(Dictionary<string, string> settings, ParseResult parse)
    {
        Add(Regions, TopicConfig.RegionsName);
        Add(Merge, TopicConfig.MergeName);
        Add(Partitioner, TopicConfig.PartitionerName);
        return settings;

        void Add(Option<string?> option, string name)
        {
            if (parse.GetValue(option) is { } value && !settings.TryAdd(name, value) && settings[name] != value)
            {
                throw new CommandException(ExitCode.Usage, $"{option.Name} and --config {name} contradict each other.");
            }
        }
    }
}
