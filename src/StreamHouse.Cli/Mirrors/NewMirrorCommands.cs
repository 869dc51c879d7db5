using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Cli.Topics;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Mirrors;

/// <summary>One of <c>streamctl mirror create</c> and <c>failback</c>.</summary>
internal sealed class NewMirrorCommands(GlobalOptions globals, Terminal terminal)
{
    private readonly Option<string> _link = new("--link")
    {
        Description = "The other cluster, by its name in the servers' settings Links:NAME",
        HelpName = "LINK",
        Required = true,
    };

    private readonly Option<string?> _groups = new("--groups")
    {
        Description = "The consumer groups whose offsets follow, as a regular expression for whole names. '' for none. Default: all",
        HelpName = "REGEX",
    };

    private readonly Option<bool> _acls = new("--acls") { Description = "Also copy the ACLs of the topic and of those groups" };
    private readonly Option<long> _rate = Rate();
    private readonly Option<OutputFormat> _output = Output.Option();

    public static Option<long> Rate() => new("--bytes-per-second")
    {
        Description = "The most that each mirror copies per second, such as 10MB. 0 for no limit",
        HelpName = "SIZE",
        CustomParser = result => result.Read(Sizes.ParseRate),
    };

    public HelpfulCommand Create()
    {
        Argument<string?> source = new("SOURCE") { Description = "The topic's name in the other cluster", Arity = ArgumentArity.ZeroOrOne };
        Option<string?> name = new("--as") { Description = "Another name for it in this cluster", HelpName = "NAME" };
        Option<string?> pattern = new("--pattern")
        {
            Description = "Instead of one topic, all whose whole name matches this regular expression, also later ones",
            HelpName = "REGEX",
        };
        Option<RecordDurability?> durability = TopicCommands.Durability();
        HelpfulCommand command = new(
            "create", "Creates a read-only topic that follows a topic of another StreamHouse or of Kafka",
            "streamctl mirror create orders --link east", "streamctl mirror create orders --link east --as east.orders --groups 'billing.*' --acls",
            "streamctl mirror create --pattern 'shop[.].*' --link east --bytes-per-second 10MB")
        {
            source, pattern, _link, name, _groups, _acls, _rate, durability, _output,
        };
        command.Check(parse => parse.GetValue(source) is null == parse.GetValue(pattern) is null, "Name one topic, or pass --pattern.");
        command.Check(parse => parse.GetValue(name) is not null && parse.GetValue(pattern) is not null, "--as needs one topic, not --pattern.");
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            (string? topic, string? text, string link) = (parse.GetValue(source), parse.GetValue(pattern), parse.GetValue(_link)!);
            MirrorOptions options = OptionsOf(parse, parse.GetValue(name) is null ? null : topic) with { Durability = parse.GetValue(durability) };
            MirrorResults results = new(terminal, "create", parse.GetValue(_output), isPattern: text is not null);
            IReadOnlyList<MirrorInfo> created = text is null
                ? [await CreateOneAsync(client, parse.GetValue(name) ?? topic!, link, options, ct)]
                : await client.Mirrors.CreatePatternAsync(text, link, options, ct);
            foreach (MirrorInfo mirror in created)
            {
                // A pattern also returns the matching mirrors that existed before.
                string subject = text is null ? $"Created mirror {mirror.Topic} of" : $"Mirror {mirror.Topic} follows";
                results.Add(new MirrorResult(
                    mirror, $"{subject} {mirror.Source} at {mirror.Link}, with {Plural.Of(mirror.PartitionCount, "partition")}."));
            }
            if (text is not null)
            {
                terminal.Error.WriteLine($"The pattern has {Plural.Of(created.Count, "mirror")}. Later topics that match it follow.");
            }
            return results.Finish();
        });
        return command;
    }

    public HelpfulCommand FailBack()
    {
        Argument<string> name = new("TOPIC") { Description = "The former source, in this cluster" };
        Option<string?> source = new("--source") { Description = "The promoted topic's name, if it is another one", HelpName = "NAME" };
        HelpfulCommand command = new(
            "failback", "Makes a former source a mirror of the topic that was promoted from it", "streamctl mirror failback orders --link west")
        {
            name, _link, source, _groups, _acls, _rate, _output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenPatientlyAsync(parse, globals, ct);
            string topic = parse.GetValue(name)!;
            MirrorRestartInfo back = await client.Mirrors.FailBackAsync(topic, parse.GetValue(_link)!, OptionsOf(parse, parse.GetValue(source)), ct);
            string origin = $"{back.Mirror.Source} at {back.Mirror.Link}";
            MirrorResults results = new(terminal, "failback", parse.GetValue(_output), isPattern: false);
            results.Add(new MirrorResult(back, back.Branch is null
                ? $"Topic {topic} has become a mirror of {origin} in place."
                : $"Topic {topic} is a new mirror of {origin}, and copies everything. "
                    + $"The branch {back.Branch} keeps the former records, with {Plural.Of(back.StrayOffsets, "stray offset")}."));
            MirrorOutput.WriteWarnings(terminal, back.Mirror);
            terminal.Error.WriteLine($"To move the writes back here when it has caught up: streamctl mirror promote {topic}");
            return results.Finish();
        });
        return command;
    }

    // The usual hints for these errors speak of this cluster's topics, and of options that this command lacks.
    private static async Task<MirrorInfo> CreateOneAsync(
        StreamHouseClient client, string topic, string link, MirrorOptions options, CancellationToken ct)
    {
        try
        {
            return await client.Mirrors.CreateAsync(topic, link, options, ct);
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.TopicAlreadyExists)
        {
            throw new CommandException(
                ExitCode.AlreadyExists, e.Message, "Choose another name with --as. A former source needs 'streamctl mirror failback'.");
        }
        catch (StreamHouseException e) when (e.Code == StreamHouseErrorCode.UnknownTopic)
        {
            throw new CommandException(ExitCode.NotFound, e.Message, "Check the name, and that the link's user may describe the topic.");
        }
    }

    private MirrorOptions OptionsOf(ParseResult parse, string? source) =>
        new() { Source = source, Groups = parse.GetValue(_groups), CopiesAcls = parse.GetValue(_acls), BytesPerSecond = parse.GetValue(_rate) };
}
