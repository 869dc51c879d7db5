using System.CommandLine;
using System.CommandLine.Parsing;
using StreamHouse.Cli.Recovery;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Topics;

/// <summary><c>streamctl topic</c>.</summary>
internal static class TopicCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("topic", "Creates, lists, describes, alters, splits, trims, deletes, branches and restores topics")
    {
        Create(globals, terminal),
        List(globals, terminal),
        Describe(globals, terminal),
        Alter(globals, terminal),
        new SplitCommand(globals, terminal).Build(),
        TrimCommand.Build(globals, terminal),
        Delete(globals, terminal),
        new BranchCommands(globals, terminal).Undelete(),
        new BranchCommands(globals, terminal).Restore(),
        new BranchCommands(globals, terminal).Branch(),
        ResumeCommand.Build(globals, terminal),
    };

    /// <summary>Creates the argument for a topic's name.</summary>
    public static Argument<string> Name() => new("TOPIC") { Description = "The topic's name" };

    /// <summary>Creates the option for a new topic's durability.</summary>
    public static Option<RecordDurability?> Durability() => new("--durability")
    {
        Description = "When records are acknowledged: local (on the server's disk), quorum (on the disks of most replicas) "
            + "or object (in the object store). Cannot be changed later",
        HelpName = "local|quorum|object",
        CustomParser = ParseDurability,
    };

    private static HelpfulCommand Create(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<int?> partitions = new("--partitions", "-p")
        {
            Description = "Number of partitions. Default: the server's setting",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<int>,
        };
        Option<RecordDurability?> durability = Durability();
        RegionOptions regions = new();
        Option<string[]> config = Config();
        Option<int?> factor = Factor();
        Option<bool> ifNotExists = new("--if-not-exists") { Description = "Succeed without changes if the topic already exists" };
        Option<bool> check = new("--dry-run") { Description = "Only check whether the topic can be created" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "create",
            "Creates a topic",
            "streamctl topic create orders",
            "streamctl topic create orders --partitions 12 --config retention.ms=3d",
            "streamctl topic create payments --durability quorum --replication-factor 3",
            "streamctl topic create carts --regions east,west --merge lww --partitioner murmur2",
            "streamctl topic create audit --durability object --if-not-exists")
        {
            name, partitions, durability, factor, config, regions.Regions, regions.Merge, regions.Partitioner, ifNotExists, check, output,
        };
        command.Check(parse => parse.GetValue(partitions) < 1, "--partitions must be 1 or more.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            NewTopic topic = new(parse.GetValue(name)!)
            {
                Partitions = parse.GetValue(partitions),
                Durability = parse.GetValue(durability),
                ReplicationFactor = parse.GetValue(factor),
                Config = regions.AddTo(ToSettings(parse.GetValue(config)!), parse),
                ValidateOnly = parse.GetValue(check),
            };
            string done = topic.ValidateOnly ? "Can create" : "Created";
            TopicInfo created;
            try
            {
                created = await client.Admin.CreateTopicAsync(topic, ct);
            }
            catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.TopicAlreadyExists && parse.GetValue(ifNotExists))
            {
                created = (await client.Admin.GetTopicAsync(topic.Name, ct)).Topic;
                done = "Already exists:";
            }
            TopicOutput.WriteOne(terminal, parse.GetValue(output), done, created);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<string?> prefix = new("--prefix") { Description = "List only topics whose names start with this text", HelpName = "TEXT" };
        Option<bool> deleted = new("--deleted") { Description = "List the topics that can be undeleted instead" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "list", "Lists the topics", "streamctl topic list", "streamctl topic list --prefix orders. --output json")
        {
            prefix, deleted, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            if (parse.GetValue(deleted))
            {
                IReadOnlyList<DeletedTopicInfo> all = await client.Recovery.ListDeletedTopicsAsync(ct);
                DeletedTopics.Write(
                    terminal, parse.GetValue(output), all.Where(t => t.Name.StartsWith(parse.GetValue(prefix) ?? "", StringComparison.Ordinal)));
                return ExitCode.Success;
            }
            List<TopicInfo> topics = [];
            await foreach (TopicInfo topic in client.Admin.ListTopicsAsync(parse.GetValue(prefix), ct))
            {
                topics.Add(topic);
            }
            TopicOutput.WriteList(terminal, parse.GetValue(output), topics);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Describe(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<bool> all = new("--all") { Description = "Also list the settings that have their defaults" };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new(
            "describe", "Shows the partitions of a topic, and the settings that are set", "streamctl topic describe orders") { name, all, output };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TopicDetails details = await client.Admin.GetTopicAsync(parse.GetValue(name)!, ct);
            TopicOutput.WriteDetails(terminal, parse.GetValue(output), details, parse.GetValue(all));
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Alter(GlobalOptions globals, Terminal terminal)
    {
        Argument<string> name = Name();
        Option<string[]> config = Config();
        Option<int?> factor = Factor();
        Option<string[]> reset = new("--reset")
        {
            Description = "Reset a setting to its default (repeatable)",
            HelpName = "NAME",
            DefaultValueFactory = _ => [],
        };
        Option<int?> partitions = new("--partitions", "-p")
        {
            Description = "New number of partitions. It can only grow, and keys lose their order. 'topic split' keeps it",
            HelpName = "N",
            CustomParser = NumberText.ParseOptional<int>,
        };
        Option<OutputFormat> output = Output.Option();
        Confirmation confirmation = new(terminal);
        HelpfulCommand command = new(
            "alter",
            "Changes the settings or the replication factor of a topic, or adds partitions",
            "streamctl topic alter orders --config retention.ms=12h",
            "streamctl topic alter orders --replication-factor 5",
            "streamctl topic alter orders --reset retention.ms --partitions 24")
        {
            name, config, reset, partitions, factor, confirmation.Yes, output,
        };
        bool HasOthers(ParseResult parse) =>
            parse.GetValue(config)!.Length > 0 || parse.GetValue(reset)!.Length > 0 || parse.GetValue(partitions) is not null;
        command.Check(
            parse => !HasOthers(parse) && parse.GetValue(factor) is null,
            "Nothing to change: pass --config, --reset, --partitions or --replication-factor.");
        command.Check(parse => HasOthers(parse) && parse.GetValue(factor) is not null, "Change --replication-factor in a command of its own.");
        command.Check(parse => parse.GetValue(partitions) < 1, "--partitions must be 1 or more.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            TopicChanges changes = new()
            {
                SetConfig = ToSettings(parse.GetValue(config)!),
                ResetConfig = parse.GetValue(reset)!,
                Partitions = parse.GetValue(partitions),
            };
            await confirmation.AskAsync(
                parse, await Losses.OfChangeAsync(client, parse.GetValue(name)!, changes, terminal.Clock.GetUtcNow(), ct), ct);
            await confirmation.AskAsync(parse, await Losses.OfPartitionsAsync(client.Admin, parse.GetValue(name)!, changes.Partitions, ct), ct);
            if (parse.GetValue(factor) is > 0 and int asked
                && (await client.Admin.GetTopicAsync(parse.GetValue(name)!, ct)).Topic.ReplicationFactor is not null)
            {
                (int present, int next) = await client.Replicas.PreviewFactorAsync(parse.GetValue(name)!, asked, ct);
                await confirmation.AskAsync(parse, FactorText.OfFall(parse.GetValue(name)!, present, next), ct);
            }
            TopicInfo altered = await (parse.GetValue(factor) is { } wanted
                ? SetFactorAsync(client, parse.GetValue(name)!, wanted, terminal, ct)
                : client.Admin.AlterTopicAsync(parse.GetValue(name)!, changes, ct));
            TopicOutput.WriteOne(terminal, parse.GetValue(output), "Altered", altered);
            return ExitCode.Success;
        });
        return command;
    }

    private static HelpfulCommand Delete(GlobalOptions globals, Terminal terminal)
    {
        Argument<string[]> names = new("TOPIC") { Description = "Names of topics", Arity = ArgumentArity.OneOrMore };
        Option<bool> ifExists = new("--if-exists") { Description = "Succeed even if a topic does not exist" };
        Option<OutputFormat> output = Output.Option();
        Confirmation confirmation = new(terminal);
        HelpfulCommand command = new(
            "delete",
            "Deletes topics and their records",
            "streamctl topic delete orders",
            "streamctl topic delete a b c --if-exists")
        {
            names, ifExists, confirmation.Yes, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            List<string> losses = [];
            Dictionary<string, long?> counts = [];
            Dictionary<string, Guid?> ids = [];
            foreach (string name in parse.GetValue(names)!.Distinct())
            {
                await DeletedTopics.NameBranchesAsync(client, name, terminal, ct);
                ids[name] = confirmation.CanAsk ? await Losses.IdentifyAsync(client.Admin, name, ct) : null;
                if ((counts[name] = await Losses.CountAsync(client.Admin, name, ct)) is not 0 and var records)
                {
                    losses.Add($"{Losses.Describe(records)} of {name}");
                }
            }
            IReadOnlyList<QueueInfo> queues = await QueueLosses.ListAsync(client, ct);
            List<string> sentences = losses.Count > 0 ? [$"This deletes {string.Join(", ", losses)}."] : [];
            sentences.AddRange(parse.GetValue(names)!.Distinct().SelectMany(name => QueueLosses.OfDeletion(queues, name)));
            await confirmation.AskAsync(parse, sentences.Count > 0 ? string.Join(' ', sentences) : null, ct);
            Deletions deletions = new("topic", isDryRun: false, parse.GetValue(ifExists) ? StreamHouseErrorCode.UnknownTopic : null);
            await deletions.RunAsync(
                parse.GetValue(names)!,
                name => client.Admin.DeletePreviewedAsync(name, ids[name], confirmation.LimitTo(parse, counts[name]), ct), ct);
            int exitCode = deletions.Write(terminal, parse.GetValue(output));
            await DeletedTopics.OfferUndeleteAsync(client, sentences.Count > 0 ? deletions.Deleted : [], terminal, ct);
            return exitCode;
        });
        return command;
    }

    private static async Task<TopicInfo> SetFactorAsync(StreamHouseClient client, string name, int factor, Terminal terminal, CancellationToken ct)
    {
        TopicInfo topic = (await client.Admin.GetTopicAsync(name, ct)).Topic;
        int inForce = await client.Replicas.SetFactorAsync(name, factor, ct);
        if (inForce != factor)
        {
            terminal.Error.WriteLine($"The factor is {inForce}, because {factor} replicas survive no more losses than {factor - 1}.");
        }
        terminal.Error.WriteLine($"Follow the moves with 'streamctl partition replicas {name} --migrating'.");
        return topic with { ReplicationFactor = inForce };
    }

    private static Option<int?> Factor() => new("--replication-factor")
    {
        Description = "Replicas of each partition of a quorum topic, 1 to 5. An even number is raised by one if there are enough agents",
        HelpName = "N",
        CustomParser = NumberText.ParseOptional<int>,
    };

    /// <summary>Creates the option for settings.</summary>
    public static Option<string[]> Config() => new("--config", "-c")
    {
        Description = "A setting with Kafka's name, such as retention.ms=12h (repeatable)",
        HelpName = "NAME=VALUE",
        DefaultValueFactory = _ => [],
        Validators =
        {
            result =>
            {
                foreach (Token token in result.Tokens.Where(t => t.Value.IndexOf('=', StringComparison.Ordinal) <= 0))
                {
                    result.AddError($"'{token.Value}' does not have the form NAME=VALUE.");
                }
            },
        },
    };

    /// <summary>Reads the values of <see cref="Config"/>.</summary>
    public static Dictionary<string, string> ToSettings(string[] texts)
    {
        Dictionary<string, string> settings = new(StringComparer.Ordinal);
        foreach (string text in texts)
        {
            int at = text.IndexOf('=', StringComparison.Ordinal);
            string name = text[..at].Trim();
            settings[name] = OptionValues.Read(name, () => SettingUnits.ToStored(name, text[(at + 1)..]));
        }
        return settings;
    }

    private static RecordDurability? ParseDurability(ArgumentResult result)
    {
        switch (result.Tokens[0].Value.ToLowerInvariant())
        {
            case "local":
                return RecordDurability.Local;
            case "quorum":
                return RecordDurability.Quorum;
            case "object":
                return RecordDurability.Object;
            default:
                result.AddError($"--durability must be local, quorum or object, not '{result.Tokens[0].Value}'.");
                return null;
        }
    }
}
