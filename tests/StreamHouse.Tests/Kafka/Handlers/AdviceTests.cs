using System.CommandLine;
using System.Text.RegularExpressions;
using StreamHouse.Cli;
using StreamHouse.Cli.Shell;
using StreamHouse.Contracts.Cluster;
using StreamHouse.Contracts.Topics;
using StreamHouse.Kafka.Messages;
using StreamHouse.Server.CommandLine;
using StreamHouse.Tests.Server;

namespace StreamHouse.Tests.Kafka.Handlers;

/// <summary>The settings and commands that Kafka's clients read of in a refusal must exist. The engine writes many of those texts.</summary>
public sealed partial class AdviceTests
{
    private static readonly string[] Projects = ["FrontEnds.Kafka", "Contracts", "Broker", "Services"];

    private static readonly string Texts = string.Join('\n', Projects.SelectMany(p => Repository.SourcesOf($"src/StreamHouse.{p}"))
        .SelectMany(File.ReadLines).Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))
        .SelectMany(line => Literal().Matches(line)).Select(m => Hole().Replace(m.Value, "1")));

    [Fact]
    public void Named_settings_of_the_server_exist() => Find(ServerSetting())
        .Where(key => !ProgramFeatures.Settings.All.Any(s => s.Key == key || s.Key.StartsWith(key + ":", StringComparison.Ordinal))).ShouldBeEmpty();

    [Fact]
    public void Named_commands_and_their_options_exist()
    {
        RootCommand root = Streamctl.Build(new Terminal { Input = Stream.Null, Output = Stream.Null, Error = TextWriter.Null });

        Find(CommandLine()).Where(line => !Exists(root, line.Split(' ', StringSplitOptions.RemoveEmptyEntries))).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("")]
    [InlineData("1")]
    public async Task Refused_setting_of_brokers_names_its_counterpart(string broker)
    {
        await using KafkaRig rig = await KafkaRig.StartAsync(new() { NodeId = 1 });
        DescribeConfigsResponse described = await rig.Client.CallAsync<DescribeConfigsRequest, DescribeConfigsResponse>(
            new() { Resources = [new() { ResourceType = 4, ResourceName = "1", ConfigurationKeys = null }], IncludeDocumentation = true }, 4);

        foreach (var setting in described.Results.Single().Configs.Where(c => broker.Length > 0 || !ClusterSettings.Known.ContainsKey(c.Name)))
        {
            IncrementalAlterConfigsResponse refused = await rig.Client.CallAsync<IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse>(
                new() { Resources = [new() { ResourceType = 4, ResourceName = broker, Configs = [new() { Name = setting.Name, Value = "2" }] }] }, 1);

            refused.Responses.Single().ErrorMessage.ShouldNotBeNull().ShouldContain(
                ClusterSettings.Known.ContainsKey(setting.Name) ? $"cluster config set {setting.Name}="
                : TopicSettings.All.FirstOrDefault(s => s.BrokerName == setting.Name) is { } ofTopics
                    ? ofTopics.HasEffect ? $"topic alter TOPIC --config {ofTopics.Name}=" : "no effect"
                : ServerSetting().Match(setting.Documentation!) is { Success: true } key ? $"Set {key.Value} "
                : setting.Name == "log.retention.hours" ? "--config retention.ms=" : "no setting");
        }
    }

    private static List<string> Find(Regex pattern)
    {
        List<string> found = [.. pattern.Matches(Texts).Select(m => m.Value).Distinct()];
        found.Count.ShouldBeGreaterThan(5);
        return found;
    }

    private static bool Exists(RootCommand root, string[] words)
    {
        Command command = root;
        foreach (string word in words.TakeWhile(_ => command.Subcommands.Count > 0))
        {
            if (command.Subcommands.FirstOrDefault(c => c.Name == word) is not { } next)
            {
                return command.Action is not null && command != root;
            }
            command = next;
        }
        return words.Where(w => w.StartsWith("--", StringComparison.Ordinal))
            .All(word => command.Options.Concat(root.Options).Any(o => o.Name == word || o.Aliases.Contains(word)));
    }

    [GeneratedRegex(@"""(?:[^""\\]|\\.)*""")]
    private static partial Regex Literal();

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex Hole();

    [GeneratedRegex(@"(?<!:)\b[A-Z][a-z0-9][A-Za-z]*(?::[A-Z][a-z][A-Za-z]*)+")]
    private static partial Regex ServerSetting();

    [GeneratedRegex(@"(?<='streamctl )[^'""]+")]
    private static partial Regex CommandLine();
}
