using System.CommandLine;
using System.Globalization;
using StreamHouse.Cli.Shell;
using StreamHouse.Client;

namespace StreamHouse.Cli.Cost;

/// <summary><c>streamctl cost</c>.</summary>
internal static class CostCommand
{
    public static Command Build(GlobalOptions globals, Terminal terminal)
    {
        Option<OutputFormat> output = Output.Option();
        Option<int> hours = new("--hours")
        {
            Description = "Full hours to count, besides the current one: 1 to 744",
            DefaultValueFactory = _ => 24,
            CustomParser = NumberText.Parse<int>,
        };
        HelpfulCommand command = new(
            "cost", "Shows what each topic costs: requests, storage, traffic between zones", "streamctl cost", "streamctl cost --hours 168 -o json")
        {
            hours, output,
        };
        command.SetAction(async (parse, ct) =>
        {
            await using StreamHouseClient client = await Session.OpenAsync(parse, globals, ct);
            CostInfo cost = await client.Admin.GetCostAsync(parse.GetValue(hours), ct);
            if (parse.GetValue(output) == OutputFormat.Json)
            {
                WriteJson(terminal, cost);
            }
            else
            {
                WriteText(terminal, cost);
            }
            return ExitCode.Success;
        });
        return command;
    }

    private static void WriteText(Terminal terminal, CostInfo cost)
    {
        string unit = cost.Currency;
        Output.Table(
            terminal,
            ["TOPIC", ">PUTS", ">GETS", ">STORED", ">CROSS-ZONE", $">{unit} REQUESTS", $">{unit} STORAGE", $">{unit} TRAFFIC", $">{unit} TOTAL"],
            cost.Topics.Select(t => new[]
            {
                t.Topic, Count(t.Puts), Count(t.Gets), ByteText.Format(t.StoredBytes), ByteText.Format(t.CrossZoneBytes),
                Money(t.Monthly.Puts + t.Monthly.Gets), Money(t.Monthly.Storage), Money(t.Monthly.CrossZone), Money(t.Monthly.Total),
            }));
        Output.Text(
            terminal,
            $"\nThe counts are of the last {TimeText.FormatDuration(cost.To - cost.From)}. "
            + $"The amounts are for 30 days at that rate: {Money(cost.MonthlyTotal)} {unit} in all.\n");
    }

    private static string Count(double requests) => requests.ToString("N1", CultureInfo.InvariantCulture);

    private static string Money(double amount) => amount.ToString("N2", CultureInfo.InvariantCulture);

    private static void WriteJson(Terminal terminal, CostInfo cost) => Output.Json(terminal, json =>
    {
        json.WriteStartObject();
        json.WriteString("from", cost.From);
        json.WriteString("to", cost.To);
        json.WriteString("currency", cost.Currency);
        json.WriteStartArray("topics");
        foreach (TopicCostInfo topic in cost.Topics)
        {
            json.WriteStartObject();
            json.WriteString("topic", topic.Topic);
            json.WriteNumber("puts", topic.Puts);
            json.WriteNumber("gets", topic.Gets);
            json.WriteNumber("storedBytes", topic.StoredBytes);
            json.WriteNumber("crossZoneBytes", topic.CrossZoneBytes);
            json.WriteStartObject("monthly");
            json.WriteNumber("puts", topic.Monthly.Puts);
            json.WriteNumber("gets", topic.Monthly.Gets);
            json.WriteNumber("storage", topic.Monthly.Storage);
            json.WriteNumber("crossZone", topic.Monthly.CrossZone);
            json.WriteNumber("total", topic.Monthly.Total);
            json.WriteEndObject();
            json.WriteEndObject();
        }
        json.WriteEndArray();
        json.WriteNumber("monthlyTotal", cost.MonthlyTotal);
        json.WriteEndObject();
    });
}
