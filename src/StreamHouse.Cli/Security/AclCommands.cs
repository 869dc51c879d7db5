using System.CommandLine;
using System.Text.Json;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Topics;

namespace StreamHouse.Cli.Security;

/// <summary><c>streamctl acl</c>.</summary>
internal static class AclCommands
{
    private const string UserPrefix = "User:";

    private static readonly Dictionary<string, AccessOperation> Operations =
        Enum.GetValues<AccessOperation>().Where(o => o <= AccessOperation.IdempotentWrite).ToDictionary(o => NameOf(o));

    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("acl", "Allows and denies operations on topics, groups, subjects and the cluster")
        {
            Change(globals, "add", "Adds ACLs", (security, rules, ct) => AddAsync(terminal, security, rules, ct)),
            List(globals, terminal),
            Change(globals, "remove", "Removes the ACLs that 'acl add' adds with the same arguments",
                (s, rules, ct) => RemoveAsync(terminal, s, rules, ct)),
        };

    private static string NameOf(Enum value) => JsonNamingPolicy.KebabCaseLower.ConvertName(value.ToString());

    private static HelpfulCommand Change(
        GlobalOptions globals, string verb, string description, Func<SecurityAdmin, AccessRule[], CancellationToken, Task> change)
    {
        Argument<string> user = new("USER") { Description = "The user's name, or * for everybody" };
        Argument<string> operations = new("OPERATIONS") { Description = $"Separated by commas: {string.Join(", ", Operations.Keys)}" };
        Option<string[]> topics = new("--topic") { Description = "A topic, or * for all. Can be repeated", HelpName = "TOPIC" };
        Option<string[]> groups = new("--group") { Description = "A consumer group, or * for all. Can be repeated", HelpName = "GROUP" };
        Option<string[]> transactions = new("--transactional-id") { Description = "A transactional id. Can be repeated", HelpName = "ID" };
        Option<string[]> subjects =
            new("--subject") { Description = "A subject of the schema registry, or * for all. Can be repeated", HelpName = "SUBJECT" };
        Option<bool> cluster = new("--cluster") { Description = "The cluster" };
        Option<bool> prefix = new("--prefix") { Description = "Apply to all names that begin with the given ones" };
        Option<string> host =
            new("--host") { Description = "Apply only to clients at this IP address, or in a network such as 10.0.0.0/8", HelpName = "IP" };
        Option<bool> deny = new("--deny") { Description = "Deny the operations. A denial wins over all other ACLs" };
        HelpfulCommand command = new(
            verb, description, $"streamctl acl {verb} alice write --topic orders",
            $"streamctl acl {verb} bob read --topic shop. --group shop. --prefix")
        {
            user, operations, topics, groups, transactions, subjects, cluster, prefix, host, deny,
        };
        command.Check(
            parse => !Resources(parse).Any(), "Name what the ACL applies to: --topic, --group, --transactional-id, --subject or --cluster.");
        command.Check(
            parse =>
                OperationsIn(parse.GetValue(operations)!).Contains(default), $"The operations are: {string.Join(", ", Operations.Keys)}.");
        command.Check(
            parse => Resources(parse).Any(r => r.Name.EndsWith('*') && (r.Name != "*" || parse.GetValue(prefix))),
            "A * cannot be part of a name. Use * alone for all names, or pass the beginning of the names with --prefix.");
        command.Check(
            parse => verb == "add" && !(parse.GetValue(topics) ?? []).All(UserRights.MayNameTopics),
            $"{UserRights.TopicRule} Repeat --topic for several topics.");
        return command.Does(globals, (parse, security, ct) => change(
            security,
            [
                .. from resource in Resources(parse)
                   from operation in OperationsIn(parse.GetValue(operations)!).Distinct()
                   select new AccessRule(PrincipalOf(parse.GetValue(user)!), operation, resource.Kind, resource.Name)
                   {
                       IsPrefix = parse.GetValue(prefix) && resource.Kind != AccessResource.Cluster,
                       Host = parse.GetValue(host) ?? "*",
                       IsDenial = parse.GetValue(deny),
                   },
            ],
            ct));

        IEnumerable<(AccessResource Kind, string Name)> Resources(ParseResult parse) =>
        [
            .. (parse.GetValue(topics) ?? []).Select(name => (AccessResource.Topic, name)),
            .. (parse.GetValue(groups) ?? []).Select(name => (AccessResource.Group, name)),
            .. (parse.GetValue(transactions) ?? []).Select(name => (AccessResource.TransactionalId, name)),
            .. (parse.GetValue(subjects) ?? []).Select(name => (AccessResource.Subject, name)),
            .. Enumerable.Repeat((AccessResource.Cluster, AccessRule.ClusterName), parse.GetValue(cluster) ? 1 : 0),
        ];
    }

    // Kafka's tools write DescribeConfigs or DESCRIBE_CONFIGS. An unknown name gives 0.
    private static IEnumerable<AccessOperation> OperationsIn(string list) => list.Split(',').Select(name => Operations.Values.FirstOrDefault(
        known => known.ToString().Equals(string.Concat(name.Where(c => c is not ('-' or '_' or ' '))), StringComparison.OrdinalIgnoreCase)));

    private static string PrincipalOf(string user) => user.StartsWith(UserPrefix, StringComparison.Ordinal) ? user : UserPrefix + user;

    private static async Task AddAsync(Terminal terminal, SecurityAdmin security, AccessRule[] rules, CancellationToken ct)
    {
        await security.AddAclsAsync(rules, ct);
        Write(terminal, OutputFormat.Plain, rules);
    }

    private static async Task RemoveAsync(Terminal terminal, SecurityAdmin security, AccessRule[] rules, CancellationToken ct)
    {
        int removed = (await security.RemoveAclsAsync(rules, ct)).Count;
        Output.Line(terminal, removed > 0 ? $"Removed {removed} of {rules.Length}." : throw new CommandException(
            ExitCode.NotFound, "There is no such ACL.", "List them with 'streamctl acl list'. --prefix, --host and --deny must match too."));
    }

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> user = new("USER") { Description = "Only the ACLs that apply to this user", Arity = ArgumentArity.ZeroOrOne };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists ACLs", "streamctl acl list", "streamctl acl list alice") { user, output };
        return command.Does(globals, async (parse, security, ct) => Write(
            terminal, parse.GetValue(output),
            [.. (await security.ListAclsAsync(ct)).Where(
                r => parse.GetValue(user) is not { } name || r.Principal == PrincipalOf(name) || r.Principal == PrincipalOf("*"))]));
    }

    private static void Write(Terminal terminal, OutputFormat format, AccessRule[] rules) => Listing.Write(
        terminal, format, rules, "There are no ACLs. Add one with 'streamctl acl add'.", ("principal", r => r.Principal),
        ("permission", r => r.IsDenial ? "deny" : "allow"), ("operation", r => NameOf(r.Operation)), ("resource", r => NameOf(r.Resource)),
        ("name", r => r.Name), ("prefix", r => r.IsPrefix), ("host", r => r.Host));
}
