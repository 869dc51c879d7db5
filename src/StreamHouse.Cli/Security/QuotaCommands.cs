using System.CommandLine;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;
using StreamHouse.PlainText;

namespace StreamHouse.Cli.Security;

/// <summary><c>streamctl quota</c>.</summary>
internal static class QuotaCommands
{
    private const string Each = "*";

    private const string Names =
        "producer_byte_rate, consumer_byte_rate, request_percentage, controller_mutation_rate; for addresses: connection_creation_rate";

    public static Command Build(GlobalOptions globals, Terminal terminal) =>
        new HelpfulCommand("quota", "Limits how much users and clients may use of each server")
        {
            Set(globals, terminal),
            List(globals, terminal),
            Unset(globals, terminal),
        };

    private static HelpfulCommand Set(GlobalOptions globals, Terminal terminal)
    {
        Argument<string[]> values = new("NAME=VALUE") { Description = $"The quotas: {Names}", Arity = ArgumentArity.OneOrMore };
        HelpfulCommand command = new("set", "Sets quotas", "streamctl quota set --for-user alice producer_byte_rate=1MiB/s") { values };
        command.Check(parse => parse.GetValue(values)!.Any(text => Parse(text) is null), "A quota has the form NAME=NUMBER.");
        return Change(command, globals, terminal, parse => parse.GetValue(values)!.Select(text => Parse(text)!.Value));
    }

    private static HelpfulCommand Unset(GlobalOptions globals, Terminal terminal)
    {
        Argument<string[]> names = new("NAME") { Description = $"The quotas: {Names}", Arity = ArgumentArity.OneOrMore };
        HelpfulCommand command = new("unset", "Removes quotas", "streamctl quota unset --for-user alice producer_byte_rate") { names };
        return Change(command, globals, terminal, parse => parse.GetValue(names)!.Select(name => (name, (double?)null)));
    }

    private static (string Name, double? Value)? Parse(string text) =>
        text.Split('=', 2, StringSplitOptions.TrimEntries) is [{ } name, { } value] && value.Any(char.IsAsciiDigit)
            ? (name, OptionValues.Read(name, () => SettingUnits.ToQuota(name, value))) : null;

    private static HelpfulCommand Change(
        HelpfulCommand command, GlobalOptions globals, Terminal terminal, Func<ParseResult, IEnumerable<(string Name, double? Value)>> read)
    {
        Option<string> user = new("--for-user") { Description = "The user, or * for every user without a quota of its own", HelpName = "USER" };
        Option<string> client = new("--for-client") { Description = "The client id, or * for each", HelpName = "ID" };
        Option<string> ip = new("--for-ip") { Description = "The IP address, or * for each", HelpName = "IP" };
        Array.ForEach([user, client, ip], command.Add);
        command.Check(
            parse => (parse.GetValue(user) ?? parse.GetValue(client) ?? parse.GetValue(ip)) is null, "Pass --for-user, --for-client or --for-ip.");
        return command.Does(globals, async (parse, security, ct) =>
        {
            QuotaSubject subject = new(NameOf(user), NameOf(client), NameOf(ip));
            await security.ChangeQuotasAsync(subject, read(parse).GroupBy(q => q.Name).ToDictionary(q => q.Key, q => q.Last().Value), ct);
            Write(terminal, OutputFormat.Plain, (await security.ListQuotasAsync(ct)).Where(q => q.Subject == subject));

            string? NameOf(Option<string> option) => parse.GetValue(option) is var name && name == Each ? QuotaSubject.Each : name;
        });
    }

    private static HelpfulCommand List(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        HelpfulCommand command = new("list", "Lists all quotas", "streamctl quota list") { output };
        return command.Does(globals, async (parse, security, ct) => Write(terminal, parse.GetValue(output), await security.ListQuotasAsync(ct)));
    }

    private static void Write(Terminal terminal, OutputFormat format, IEnumerable<QuotaInfo> quotas)
    {
        (QuotaSubject Of, string Name, double Value)[] rows =
            [.. quotas.SelectMany(q => q.Values.OrderBy(v => v.Key, StringComparer.Ordinal).Select(v => (q.Subject, v.Key, v.Value)))];
        Listing.Write(
            terminal, format, rows, "No quota is set.", ("user", r => Shown(r.Of.User)), ("client", r => Shown(r.Of.ClientId)),
            ("ip", r => Shown(r.Of.Ip)), ("quota", r => r.Name), ("value", r => r.Value));

        static string? Shown(string? name) => name == QuotaSubject.Each ? Each : name;
    }
}
