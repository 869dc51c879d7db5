using System.CommandLine;
using System.Text.Json.Nodes;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.Client.Discovery;

namespace StreamHouse.Cli.Discovery;

/// <summary><c>streamctl service</c>.</summary>
internal static class ServiceCommands
{
    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("service", "Lists the services that programs have registered") { List(globals, terminal) };

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Argument<string?> service = new("SERVICE") { Description = "Lists only this service", Arity = ArgumentArity.ZeroOrOne };
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists the live instances, with their addresses and tags", "streamctl service list") { service, output };
        command.SetAction(async (parse, ct) =>
        {
            string? name = parse.GetValue(service);
            if (name is not null && !ServiceFormat.IsName(name))
            {
                throw new CommandException(ExitCode.Usage, ServiceFormat.NameRule, "See 'streamctl service list'.");
            }
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            Write(terminal, parse.GetValue(output), await (name is null ? client.Services.ListAsync(ct) : client.Services.DiscoverAsync(name, ct)));
            return ExitCode.Success;
        });
        return command;
    }

    private static void Write(Terminal terminal, OutputFormat format, IReadOnlyList<ServiceInstance> instances)
    {
        if (format == OutputFormat.Json)
        {
            Output.Json(terminal, new JsonArray([.. instances.Select(ServiceFormat.ToJson)]));
        }
        else if (instances.Count == 0)
        {
            terminal.Error.WriteLine("No instance is registered.");
        }
        else
        {
            Output.Table(terminal, ["SERVICE", "ADDRESS", "TAGS"], instances.Select(one => new[] { one.Service, one.Address, TagsOf(one) }));
        }
    }

    private static string TagsOf(ServiceInstance instance) => string.Join(", ", instance.Tags.Select(tag => $"{tag.Key}={tag.Value}"));
}
